/** A raw connection, which sends and returns bytes without parsing them. */
import { connect, type Socket } from 'node:net';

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

  /** Sends text, and resolves to the received bytes once they end with `end`. */
  async send(text: string, end: string): Promise<string> {
    this.#socket.write(text);
    while (!this.#received.endsWith(end) && !this.#isClosed) await this.#change();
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
    while (!this.#isClosed) await this.#change();
    return this.#received;
  }

  close(): void {
    this.#socket.destroy();
  }

  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#changed = resolve;
    });
  }
}
