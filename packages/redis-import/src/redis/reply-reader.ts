/** Incremental parser for RESP2 and RESP3 replies. */
import { ReplyError } from '@holdfast/redis/values';

/** Bulk strings are buffers, simple strings are strings; maps and sets are flat arrays. */
export type RedisReply = Buffer | string | number | null | ReplyError | Pushed | readonly RedisReply[];

/** A RESP3 push message. */
export class Pushed {
  readonly items: readonly RedisReply[];
  constructor(items: readonly RedisReply[]) {
    this.items = items;
  }
}

const LINE_END_BYTES = 2;

/** Thrown internally when a reply extends beyond the buffered bytes. */
const unfinished = new Error('incomplete reply');

export class ReplyReader {
  #chunks: Buffer[] = [];
  #bytes = Buffer.alloc(0);
  #waitingBytes = 0;
  /** Parsing resumes once this many bytes are buffered. */
  #neededBytes = 1;
  #neededUpTo = 0;
  #at = 0;

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#waitingBytes += chunk.length;
  }

  /** The next reply, or undefined if it is incomplete. */
  next(): RedisReply | undefined {
    if (this.#bytes.length - this.#at + this.#waitingBytes < this.#neededBytes) return undefined;
    if (this.#chunks.length > 0) {
      this.#bytes = Buffer.concat([this.#bytes.subarray(this.#at), ...this.#chunks]);
      this.#chunks = [];
      this.#waitingBytes = 0;
      this.#at = 0;
    }
    const start = this.#at;
    this.#neededUpTo = this.#bytes.length + 1;
    try {
      const reply = this.#read();
      this.#neededBytes = 1;
      return reply;
    } catch (error) {
      if (error !== unfinished) throw error;
      this.#neededBytes = this.#neededUpTo - start;
      this.#at = start;
      return undefined;
    }
  }

  #read(): RedisReply {
    const type = String.fromCharCode(this.#bytes[this.#at] ?? 0);
    const line = this.#line();
    switch (type) {
      case '+':
      case ',':
      case '#':
      case '(':
        return line;
      case '-':
        return new ReplyError(line);
      case ':':
        return Number(line);
      case '_':
        return null;
      case '$':
      case '=':
        return this.#data(Number(line));
      case '*':
      case '~':
        return Number(line) < 0 ? null : this.#items(Number(line));
      case '%':
        return this.#items(Number(line) * 2);
      case '>':
        return new Pushed(this.#items(Number(line)));
      default:
        throw new Error('the reply is not in the Redis protocol');
    }
  }

  #line(): string {
    const end = this.#bytes.indexOf('\r\n', this.#at);
    if (end === -1) throw unfinished;
    const line = this.#bytes.toString('utf8', this.#at + 1, end);
    this.#at = end + LINE_END_BYTES;
    return line;
  }

  #data(length: number): Buffer | null {
    if (length < 0) return null;
    const end = this.#at + length;
    if (end + LINE_END_BYTES > this.#bytes.length) {
      // Large values arrive in many chunks: wait for all of them.
      this.#neededUpTo = end + LINE_END_BYTES;
      throw unfinished;
    }
    const data = this.#bytes.subarray(this.#at, end);
    this.#at = end + LINE_END_BYTES;
    return data;
  }

  #items(count: number): readonly RedisReply[] {
    return Array.from({ length: count }, () => this.#read());
  }
}
