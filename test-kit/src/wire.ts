/** A raw connection, which sends and returns bytes without parsing them. */
import { connect, type Socket } from 'node:net';

const WAIT_MS_MAX = 30_000;

export class Wire {
  readonly #socket: Socket;
  #received = '';
  #isClosed = false;
  #changed: () => void = () => {};

  constructor(port: number) {
    this.#socket = connect({ port, host: '127.0.0.1' });
    this.#socket.on('data', (bytes) => {
      this.#received += bytes.toString('latin1');
      this.#changed();
    });
    this.#socket.on('close', () => {
      this.#isClosed = true;
      this.#changed();
    });
    this.#socket.on('error', () => {});
  }

  /** Sends text, and resolves to all received bytes once they contain `end`, which a push may follow. */
  async send(text: string, end: string): Promise<string> {
    this.#socket.write(text);
    await this.#until(JSON.stringify(end), () => this.#received.includes(end) || this.#isClosed);
    const received = this.#received;
    this.#received = '';
    return received;
  }

  /** Everything that has arrived since the last `send`. */
  get received(): string {
    return this.#received;
  }

  /** Half-closes the connection, and resolves to the remaining input. */
  async end(text = ''): Promise<string> {
    this.#socket.end(text);
    return this.rest();
  }

  /** Resolves to the remaining input when the server closes. */
  async rest(): Promise<string> {
    await this.#until('the close', () => this.#isClosed);
    return this.#received;
  }

  close(): void {
    this.#socket.destroy();
  }

  #until(what: string, isDone: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(new Error(`waited in vain for ${what}, and received ${JSON.stringify(this.#received.slice(-1_000))}`));
      }, WAIT_MS_MAX);
      this.#changed = () => {
        if (!isDone()) return;
        clearTimeout(timer);
        resolve();
      };
      this.#changed();
    });
  }
}
