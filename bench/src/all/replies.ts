/** Finds the ends of replies without decoding them, so that the client costs little CPU time. */
import type { ReplyReader } from '../traffic/redis-connection.ts';

const HEAD_BYTES = 48;
const [STAR, DOLLAR, MINUS, ZERO, CR, LF] = Buffer.from('*$-0\r\n');

/** The RESP2 replies to several commands. Any error, also a nested one, is thrown. */
export class RedisReplies implements ReplyReader {
  /** The first bytes. */
  head = '';
  #values: number;
  #skippedBytes = 0;
  /** The first byte of the current line, or 0 before it. */
  #type = 0;
  #length = 0;

  constructor(commands: number) {
    this.#values = commands;
  }

  get isDone(): boolean {
    return this.#values === 0 && this.#skippedBytes === 0;
  }

  read(bytes: Buffer, from: number): number {
    let at = from;
    while (at < bytes.length && !this.isDone) {
      if (this.#skippedBytes > 0) {
        const skipped = Math.min(this.#skippedBytes, bytes.length - at);
        this.#skippedBytes -= skipped;
        at += skipped;
        continue;
      }
      const byte = bytes[at++] as number;
      if (this.#type === 0) {
        if (byte === MINUS) throw new Error(bytes.toString('latin1', at, at + 200));
        this.#type = byte;
        this.#length = 0;
      } else if (byte === LF) this.#endLine();
      else if (byte === MINUS) this.#length = Number.NaN;
      else if (byte !== CR) this.#length = 10 * this.#length + byte - (ZERO as number);
    }
    this.head += bytes.toString('latin1', from, Math.min(at, from + HEAD_BYTES - this.head.length));
    return at;
  }

  #endLine(): void {
    this.#values -= 1;
    if (this.#type === STAR && this.#length > 0) this.#values += this.#length;
    if (this.#type === DOLLAR && this.#length >= 0) this.#skippedBytes = this.#length + 2;
    this.#type = 0;
  }
}

/** A successful response with a `Content-Length`, whose headers arrive in one piece. */
export class HttpResponse implements ReplyReader {
  #leftBytes: number | undefined;

  get isDone(): boolean {
    return this.#leftBytes === 0;
  }

  read(bytes: Buffer, at: number): number {
    if (this.#leftBytes === undefined) {
      const headers = bytes.toString('latin1', at, bytes.indexOf('\r\n\r\n', at) + 4);
      const length = /^HTTP\/1\.1 20.*content-length: (\d+)/is.exec(headers)?.[1];
      if (length === undefined) throw new Error(`unexpected response: ${bytes.toString('latin1', at, at + 1_000)}`);
      this.#leftBytes = headers.length + Number(length);
    }
    const taken = Math.min(this.#leftBytes, bytes.length - at);
    this.#leftBytes -= taken;
    return at + taken;
  }
}
