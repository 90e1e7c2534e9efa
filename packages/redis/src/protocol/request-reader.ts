import { inlineWords } from './inline-words.ts';
import {
  ARGUMENT_BYTES_MAX,
  ARGUMENTS_MAX,
  LINE_BYTES_MAX,
  REQUEST_BYTES_MAX,
  UNAUTHENTICATED_ARGUMENT_BYTES_MAX,
  UNAUTHENTICATED_ARGUMENTS_MAX,
} from './limits.ts';

/** Malformed input. Nothing after it can be parsed reliably, so the connection closes. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}

/** The approximate memory of an argument's Buffer object. */
export const ARGUMENT_OVERHEAD_BYTES = 112;

const nothing: Buffer = Buffer.alloc(0);
const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const ASTERISK = 0x2a;
const DOLLAR = 0x24;
const INVALID_CRLF = 'invalid CRLF in request';

/**
 * Parses one connection's input into requests: RESP arrays or inline commands. Arguments are views of the socket's
 * buffers. An argument that spans chunks is joined once, when it is complete.
 */
export class RequestReader {
  /** Until this is set, the small limits for unauthenticated clients apply. */
  isTrusted = false;
  /** The last request from `next` exceeded the size limit, so only its command name was kept. */
  isTruncated = false;
  #bytes = nothing;
  #at = 0;
  /** The chunks received after `#bytes`. */
  #later: Buffer[] = [];
  #laterBytes = 0;
  #hasLaterLine = false;
  #arguments: Buffer[] = [];
  #argumentsLeft = 0;
  requestBytes = 0;
  /** The current argument's length, or -1 before its header. */
  #argumentBytes = -1;
  /** The remaining bytes of an argument that is being discarded. */
  #skipBytes = 0;
  readonly #untrustedArgumentsMax: number;

  constructor(untrustedArgumentsMax = UNAUTHENTICATED_ARGUMENTS_MAX) {
    this.#untrustedArgumentsMax = untrustedArgumentsMax;
  }

  push(bytes: Buffer): void {
    if (this.#at === this.#bytes.length && this.#later.length === 0) {
      this.#bytes = bytes;
      this.#at = 0;
      return;
    }
    this.#later.push(bytes);
    this.#laterBytes += bytes.length;
    // Search each chunk for a newline only once, because a line may arrive byte by byte.
    this.#hasLaterLine ||= bytes.includes(NEWLINE);
  }

  /** Bytes received but not parsed. */
  get waitingBytes(): number {
    return this.#bytes.length - this.#at + this.#laterBytes;
  }

  /** The reader's memory in bytes, including an incomplete request, and the part of its current argument yet to arrive. */
  get heldBytes(): number {
    const count = this.#arguments.length;
    const keptBytes =
      count === 0 ? 0 : Math.min(this.requestBytes - Math.max(0, this.#argumentBytes), REQUEST_BYTES_MAX);
    const comingBytes = this.isTruncated ? 0 : Math.max(0, this.#argumentBytes - this.waitingBytes);
    return this.#bytes.length + this.#laterBytes + comingBytes + keptBytes + count * ARGUMENT_OVERHEAD_BYTES;
  }

  clear(): void {
    this.#bytes = nothing;
    this.#at = 0;
    this.#later = [];
    this.#laterBytes = 0;
    this.#arguments = [];
  }

  /** Returns the next request, which may be empty, or undefined if it is incomplete. @throws {ProtocolError} */
  next(): Buffer[] | undefined {
    if (this.#argumentsLeft === 0) {
      if (!this.#has(1)) return undefined;
      if (this.#bytes[this.#at] !== ASTERISK) return this.#nextLine();
      const count = this.#head('mbulk count string', 'invalid multibulk length', ARGUMENTS_MAX);
      if (count === undefined) return undefined;
      if (count <= 0) return [];
      if (!this.isTrusted && count > this.#untrustedArgumentsMax) {
        throw new ProtocolError('unauthenticated multibulk length');
      }
      this.#argumentsLeft = count;
      this.requestBytes = 0;
      this.isTruncated = false;
    }
    while (this.#argumentsLeft > 0) if (!this.#nextArgument()) return undefined;
    // Even if the name itself was discarded, the request must not look empty, because it needs a reply.
    const read = this.isTruncated ? [this.#arguments[0] ?? nothing] : this.#arguments;
    this.#arguments = [];
    this.#releaseBuffer();
    return read;
  }

  #nextArgument(): boolean {
    if (this.#argumentBytes < 0) {
      if (!this.#has(1)) return false;
      const sign = this.#bytes[this.#at] ?? 0;
      if (sign !== DOLLAR) throw new ProtocolError(`expected '$', got '${printable(sign)}'`);
      const size = this.#head('bulk count string', 'invalid bulk length', ARGUMENT_BYTES_MAX);
      if (size === undefined) return false;
      if (size < 0) throw new ProtocolError('invalid bulk length');
      if (!this.isTrusted && size > UNAUTHENTICATED_ARGUMENT_BYTES_MAX)
        throw new ProtocolError('unauthenticated bulk length');
      this.#argumentBytes = size;
      this.requestBytes += size;
      if (this.requestBytes > REQUEST_BYTES_MAX) {
        this.isTruncated = true;
        this.#skipBytes = size;
      }
    }
    if (this.#skipBytes > 0 && !this.#skip()) return false;
    const keptBytes = this.isTruncated ? 0 : this.#argumentBytes;
    if (!this.#has(keptBytes + 2)) return false;
    const end = this.#at + keptBytes;
    if (this.#bytes[end] !== CARRIAGE_RETURN || this.#bytes[end + 1] !== NEWLINE) throw new ProtocolError(INVALID_CRLF);
    if (!this.isTruncated) this.#arguments.push(this.#bytes.subarray(this.#at, end));
    this.#at = end + 2;
    this.#argumentBytes = -1;
    this.#argumentsLeft -= 1;
    return true;
  }

  /** Discards an argument chunk by chunk, without buffering it. */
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

  /** Parses the number in a `*` or `$` header. Undefined if the line is incomplete. */
  #head(name: string, refusal: string, max: number): number | undefined {
    const end = this.#lineEnd(`too big ${name}`);
    if (end === undefined) return undefined;
    let at = this.#at + 1;
    const isNegative = this.#bytes[at] === 0x2d;
    if (isNegative) at += 1;
    const last = this.#bytes[end - 1] === CARRIAGE_RETURN ? end - 1 : end;
    if (at >= last) throw new ProtocolError(refusal);
    let value = 0;
    for (; at < last; at += 1) {
      const digit = (this.#bytes[at] ?? 0) - 0x30;
      if (digit < 0 || digit > 9) throw new ProtocolError(this.#bytes[at] === CARRIAGE_RETURN ? INVALID_CRLF : refusal);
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
    this.isTruncated = false;
    this.#releaseBuffer();
    return words;
  }

  /** The offset of the current line's newline, or undefined if it has not arrived. */
  #lineEnd(refusal: string): number | undefined {
    // Headers are short, so a loop costs less than a native call.
    for (let at = this.#at, near = Math.min(at + 8, this.#bytes.length); at < near; at += 1) {
      if (this.#bytes[at] === NEWLINE) return at;
    }
    let end = this.#bytes.indexOf(NEWLINE, this.#at);
    if (end < 0 && this.#hasLaterLine) {
      this.#join();
      end = this.#bytes.indexOf(NEWLINE, this.#at);
    }
    if ((end < 0 ? this.waitingBytes : end - this.#at) > LINE_BYTES_MAX) throw new ProtocolError(refusal);
    return end < 0 ? undefined : end;
  }

  /** Whether `count` bytes have arrived. If so, makes them contiguous. */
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

  /** Releases a fully parsed buffer, so that an idle connection holds none. */
  #releaseBuffer(): void {
    if (this.#at < this.#bytes.length) return;
    this.#bytes = nothing;
    this.#at = 0;
    if (this.#later.length > 0) this.#join();
  }
}

function printable(byte: number): string {
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`;
}
