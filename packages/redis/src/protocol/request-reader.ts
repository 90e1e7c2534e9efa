import { inlineWords } from './inline-words.ts';
import {
  argumentBytesMax,
  argumentsMax,
  lineBytesMax,
  requestBytesMax,
  strangerArgumentBytesMax,
  strangerArgumentsMax,
} from './limits.ts';

/** The bytes are no requests: nothing behind them could be trusted, so the connection ends. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}

/** What the object for an argument takes in memory, about. */
export const argumentOverheadBytes = 112;

const nothing: Buffer = Buffer.alloc(0);
const newline = 0x0a;
const carriageReturn = 0x0d;
const asterisk = 0x2a;
const dollar = 0x24;

/**
 * Takes requests out of the bytes of one connection: arrays of arguments, or lines. Arguments are views on what came from
 * the socket. What came in pieces is joined once, when all of it is there.
 */
export class RequestReader {
  /** Whether whoever asks may ask for anything: before, requests are small. */
  isTrusted = false;
  /** The request that `next` gave last was longer than is kept: it has its name alone. */
  isCut = false;
  #bytes = nothing;
  #at = 0;
  /** What came behind `#bytes`. */
  #later: Buffer[] = [];
  #laterBytes = 0;
  #hasLaterLine = false;
  #arguments: Buffer[] = [];
  #argumentsLeft = 0;
  /** Of the request that was read last. */
  requestBytes = 0;
  /** Of the argument that is being read; -1 before its head. */
  #argumentBytes = -1;
  /** Of an argument that is passed over. */
  #skipBytes = 0;
  readonly #strangerArgumentsMax: number;

  constructor(untrustedArgumentsMax = strangerArgumentsMax) {
    this.#strangerArgumentsMax = untrustedArgumentsMax;
  }

  push(bytes: Buffer): void {
    if (this.#at === this.#bytes.length && this.#later.length === 0) {
      this.#bytes = bytes;
      this.#at = 0;
      return;
    }
    this.#later.push(bytes);
    this.#laterBytes += bytes.length;
    // Looked for once: a line may come byte by byte.
    this.#hasLaterLine ||= bytes.includes(newline);
  }

  /** Bytes that wait here. */
  get waitingBytes(): number {
    return this.#bytes.length - this.#at + this.#laterBytes;
  }

  /** Its memory, including the arguments of an incomplete request and the announced rest of its last one. */
  get heldBytes(): number {
    const count = this.#arguments.length;
    const keptBytes = count === 0 ? 0 : Math.min(this.requestBytes - Math.max(0, this.#argumentBytes), requestBytesMax);
    const comingBytes = this.isCut ? 0 : Math.max(0, this.#argumentBytes - this.waitingBytes);
    return this.#bytes.length + this.#laterBytes + comingBytes + keptBytes + count * argumentOverheadBytes;
  }

  /** Drops all input, when the connection has closed. */
  clear(): void {
    this.#bytes = nothing;
    this.#at = 0;
    this.#later = [];
    this.#laterBytes = 0;
    this.#arguments = [];
  }

  /**
   * The next request, perhaps an empty one; undefined until more has come.
   * @throws {ProtocolError}
   */
  next(): Buffer[] | undefined {
    if (this.#argumentsLeft === 0) {
      if (!this.#has(1)) return undefined;
      if (this.#bytes[this.#at] !== asterisk) return this.#nextLine();
      const count = this.#head('mbulk count string', 'invalid multibulk length', argumentsMax);
      if (count === undefined) return undefined;
      if (count <= 0) return [];
      if (!this.isTrusted && count > this.#strangerArgumentsMax) {
        throw new ProtocolError('unauthenticated multibulk length');
      }
      this.#argumentsLeft = count;
      this.requestBytes = 0;
      this.isCut = false;
    }
    while (this.#argumentsLeft > 0) if (!this.#nextArgument()) return undefined;
    const read = this.#arguments;
    this.#arguments = [];
    if (this.isCut) read.length = Math.min(read.length, 1);
    this.#letGo();
    return read;
  }

  #nextArgument(): boolean {
    if (this.#argumentBytes < 0) {
      if (!this.#has(1)) return false;
      const sign = this.#bytes[this.#at] ?? 0;
      if (sign !== dollar) throw new ProtocolError(`expected '$', got '${printable(sign)}'`);
      const size = this.#head('bulk count string', 'invalid bulk length', argumentBytesMax);
      if (size === undefined) return false;
      if (size < 0) throw new ProtocolError('invalid bulk length');
      if (!this.isTrusted && size > strangerArgumentBytesMax) throw new ProtocolError('unauthenticated bulk length');
      this.#argumentBytes = size;
      this.requestBytes += size;
      if (this.requestBytes > requestBytesMax) {
        this.isCut = true;
        this.#skipBytes = size + 2;
      }
    }
    if (this.#skipBytes > 0) {
      if (!this.#skip()) return false;
    } else {
      if (!this.#has(this.#argumentBytes + 2)) return false;
      const end = this.#at + this.#argumentBytes;
      this.#arguments.push(this.#bytes.subarray(this.#at, end));
      this.#at = end + 2;
    }
    this.#argumentBytes = -1;
    this.#argumentsLeft -= 1;
    return true;
  }

  /** Passes over an argument without holding more than came at once. */
  #skip(): boolean {
    for (;;) {
      const passed = Math.min(this.#skipBytes, this.#bytes.length - this.#at);
      this.#at += passed;
      this.#skipBytes -= passed;
      if (this.#skipBytes === 0) return true;
      const next = this.#later.shift();
      if (next === undefined) return false;
      this.#laterBytes -= next.length;
      this.#bytes = next;
      this.#at = 0;
    }
  }

  /** The number behind the first byte of a line; undefined until the line is whole. */
  #head(name: string, refusal: string, max: number): number | undefined {
    const end = this.#lineEnd(`too big ${name}`);
    if (end === undefined) return undefined;
    let at = this.#at + 1;
    const isNegative = this.#bytes[at] === 0x2d;
    if (isNegative) at += 1;
    const last = this.#bytes[end - 1] === carriageReturn ? end - 1 : end;
    if (at >= last) throw new ProtocolError(refusal);
    let value = 0;
    for (; at < last; at += 1) {
      const digit = (this.#bytes[at] ?? 0) - 0x30;
      if (digit < 0 || digit > 9) throw new ProtocolError(refusal);
      value = value * 10 + digit;
      if (value > max) throw new ProtocolError(refusal);
    }
    this.#at = end + 1;
    return isNegative ? -value : value;
  }

  #nextLine(): Buffer[] | undefined {
    const end = this.#lineEnd('too big inline request');
    if (end === undefined) return undefined;
    const words = inlineWords(this.#bytes.subarray(this.#at, end));
    if (words === undefined) throw new ProtocolError('unbalanced quotes in request');
    this.requestBytes = end - this.#at;
    this.#at = end + 1;
    this.isCut = false;
    this.#letGo();
    return words;
  }

  /** Where the line ends that begins here; undefined until that has come. */
  #lineEnd(refusal: string): number | undefined {
    // Heads are short, and a loop over them costs less than a native call.
    for (let at = this.#at, near = Math.min(at + 8, this.#bytes.length); at < near; at += 1) {
      if (this.#bytes[at] === newline) return at;
    }
    let end = this.#bytes.indexOf(newline, this.#at);
    if (end < 0 && this.#hasLaterLine) {
      this.#join();
      end = this.#bytes.indexOf(newline, this.#at);
    }
    if ((end < 0 ? this.waitingBytes : end - this.#at) > lineBytesMax) throw new ProtocolError(refusal);
    return end < 0 ? undefined : end;
  }

  /** Whether so many bytes are here, in one piece. */
  #has(count: number): boolean {
    if (this.#bytes.length - this.#at >= count) return true;
    if (this.waitingBytes < count) return false;
    this.#join();
    return true;
  }

  #join(): void {
    this.#bytes = Buffer.concat([this.#bytes.subarray(this.#at), ...this.#later]);
    this.#at = 0;
    this.#later = [];
    this.#laterBytes = 0;
    this.#hasLaterLine = false;
  }

  /** A connection that is idle holds nothing. */
  #letGo(): void {
    if (this.#at < this.#bytes.length) return;
    this.#bytes = nothing;
    this.#at = 0;
    if (this.#later.length > 0) this.#join();
  }
}

function printable(byte: number): string {
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`;
}
