/** A client that keeps the RESP type of every reply, which libraries discard. */
import { connect, type Socket } from 'node:net';

/** A scalar is its type character followed by its text. An aggregate is its type character followed by its items. */
export type Resp = string | readonly Resp[];

export class RespClient implements Disposable {
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<string>;
  #text = '';
  #at = 0;

  constructor(port: number, host = '127.0.0.1') {
    this.#socket = connect({ port, host, noDelay: true }).setEncoding('latin1');
    // The next read reports it.
    this.#socket.on('error', () => {});
    this.#chunks = this.#socket[Symbol.asyncIterator]();
  }

  /**
   * Sends one pipeline. Each character of an argument is one byte.
   * @param replies is filled as they arrive, so that it holds the first ones if the connection breaks
   */
  async send(commands: readonly (readonly string[])[], replies: Resp[] = []): Promise<Resp[]> {
    const bulk = (arg: string): string => `$${arg.length}\r\n${arg}\r\n`;
    this.#socket.write(commands.map((args) => `*${args.length}\r\n${args.map(bulk).join('')}`).join(''), 'latin1');
    return this.#readReplies(commands.length, replies);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  async #readReplies(count: number, replies: Resp[] = []): Promise<Resp[]> {
    while (replies.length < count) {
      const line = await this.#readLine(0);
      const [type, length] = [line.charAt(0), Number(line.slice(1))];
      if (!'$=*~%'.includes(type)) replies.push(line);
      else if (length < 0) replies.push(`null ${type}`);
      else if ('$='.includes(type)) replies.push(type + (await this.#readLine(length)));
      else replies.push([type, ...(await this.#readReplies(type === '%' ? 2 * length : length))]);
    }
    return replies;
  }

  async #readLine(lengthMin: number): Promise<string> {
    for (;;) {
      const start = this.#at;
      // Searching would flatten a long reply once for each of its chunks.
      const end = this.#text.length < start + lengthMin ? -1 : this.#text.indexOf('\r\n', start + lengthMin);
      if (end >= 0) {
        this.#at = end + 2;
        return this.#text.slice(start, end);
      }
      const { done, value } = await this.#chunks.next();
      if (done) throw new Error('the connection closed');
      this.#text = (start === 0 ? this.#text : this.#text.slice(start)) + value;
      this.#at = 0;
    }
  }
}
