import { connect, type Socket } from 'node:net';
import { until } from '../../../test-kit/src/waiting.ts';

/** A Redis connection that neither reconnects nor sends keepalives, so that a test sees what the network does to it. */
export class RedisSocket implements Disposable {
  readonly #socket: Socket;
  #received = '';

  constructor(host: string, port: number, token: string) {
    this.#socket = connect(port, host).on('error', () => {});
    this.#socket.setEncoding('latin1').on('data', (text: string) => {
      this.#received += text;
    });
    this.#socket.write(`AUTH ${token}\r\n`);
  }

  /** Sends an inline command. @returns its reply, or the first part of a long one */
  send(command: string, timeoutMs = 20_000): Promise<string> {
    this.#socket.write(`${command}\r\n`);
    return this.next(timeoutMs);
  }

  /** The next reply or message after the reply to `AUTH`. */
  async next(timeoutMs = 20_000): Promise<string> {
    const poll = async (): Promise<string | undefined> => /^[^\n]*\n(.+)\r\n$/s.exec(this.#received)?.[1];
    const reply = await until('the node sends something', poll, timeoutMs, 10);
    this.#received = '\n';
    return reply;
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
