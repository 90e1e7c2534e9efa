import { copyBytes } from '@holdfast/base';
import { bufferOf, setText } from '@holdfast/protocol';
import { formatDouble } from './doubles.ts';
import { BULK_CHUNK_BYTES, EncodedBulk } from './encoded-bulk.ts';
import { REPLY_BYTES_MAX } from './limits.ts';
import {
  DoubleReply,
  EncodedReply,
  MapReply,
  PairsReply,
  Push,
  type Reply,
  ReplyError,
  Resp3Reply,
  SetReply,
  Status,
  VerbatimText,
} from './reply.ts';
import { replyBytes } from './reply-size.ts';

export type ProtocolVersion = 2 | 3;

const START_BYTES = 65_536;
/** If the buffer has grown beyond this size, `take` gives it away instead of copying and reusing it. */
const KEPT_BYTES_MAX = 1_048_576;
/**
 * GET replies that total less than this are copied out of their shared chunk before they are sent. Otherwise a few
 * bytes waiting in a slow socket would keep the whole chunk in memory.
 */
const SHARED_BYTES_MIN = BULK_CHUNK_BYTES / 8;
/** Fits the longest header: a type byte, twenty digits and CRLF. */
const HEAD_BYTES_MAX = 32;
/** An upper bound for the RESP framing bytes per string that `replyBytes` does not count. */
const ITEM_FRAMING_BYTES = 12;

/** Encodes replies consecutively into one buffer. A listener's connections share one writer. */
export class ReplyWriter {
  #buffer = Buffer.allocUnsafe(START_BYTES);
  #length = 0;
  /** The chunk whose bytes `#from` to `#to` hold the latest already encoded replies, not yet copied into `#buffer`. */
  #chunk: Buffer | undefined;
  #from = 0;
  #to = 0;

  get length(): number {
    return this.#length + this.#to - this.#from;
  }

  /** Returns the bytes written since the last call. */
  take(): Buffer {
    if (this.#length === 0 && this.#chunk !== undefined) {
      const range = this.#takeRange(this.#chunk);
      return range.length >= SHARED_BYTES_MIN ? range : Buffer.from(range);
    }
    this.#copyRange();
    const bytes = this.#buffer.subarray(0, this.#length);
    this.#length = 0;
    if (this.#buffer.length <= KEPT_BYTES_MAX) return Buffer.from(bytes);
    this.#buffer = Buffer.allocUnsafe(START_BYTES);
    return bytes;
  }

  write(reply: Reply, version: ProtocolVersion): void {
    if (reply instanceof EncodedBulk) this.#extendRange(reply);
    else if (reply instanceof EncodedReply && reply.bytes.length > KEPT_BYTES_MAX)
      this.#extendRange({ chunk: bufferOf(reply.bytes), from: 0, to: reply.bytes.length });
    else this.#encode(reply, version);
  }

  #encode(reply: Reply, version: ProtocolVersion): void {
    this.#copyRange();
    if (reply instanceof Uint8Array) this.#bytes(reply);
    else if (Array.isArray(reply)) this.#list('*', reply.length, reply, version);
    else if (typeof reply === 'string') this.#text('$', reply);
    else if (typeof reply === 'number' || typeof reply === 'bigint') this.#head(':', reply);
    else if (reply === null) this.#line(version === 3 ? '_' : '$-1');
    else if (reply instanceof Status) this.#line(`+${reply.text}`);
    else if (reply instanceof EncodedReply) this.#raw(reply.bytes, reply.bytes.length - 2);
    else if (reply instanceof ReplyError) this.#line(`-${reply.message.replace(/[\r\n]+/g, ' ')}`);
    else if (reply instanceof DoubleReply) {
      if (version === 3) this.#line(`,${formatDouble(reply.value)}`);
      else this.#text('$', formatDouble(reply.value));
    } else if (reply instanceof MapReply) {
      if (version === 3) this.#list('%', reply.items.length / 2, reply.items, version);
      else this.write(reply.inResp2, version);
    } else if (reply instanceof SetReply) {
      this.#list(version === 3 ? '~' : '*', reply.items.length, reply.items, version);
    } else if (reply instanceof PairsReply) {
      const items = version === 3 ? reply.pairs : reply.inResp2;
      this.#list('*', items.length, items, version);
    } else if (reply instanceof Push) {
      for (const items of reply.messages) this.#list(version === 3 ? '>' : '*', items.length, items, version);
    } else if (reply instanceof VerbatimText) {
      if (version === 3) this.#text('=', `txt:${reply.text}`);
      else this.#text('$', reply.text);
    } else if (reply instanceof Resp3Reply) {
      if (version === 3) this.#raw(reply.encoded);
      else this.write(reply.inResp2, version);
    } else this.#line(version === 3 ? '_' : '*-1');
  }

  #extendRange({ chunk, from, to }: Pick<EncodedBulk, 'chunk' | 'from' | 'to'>): void {
    if (chunk !== this.#chunk || from !== this.#to) {
      this.#copyRange();
      this.#chunk = chunk;
      this.#from = from;
    }
    this.#to = to;
  }

  #takeRange(chunk: Buffer): Buffer {
    const range = chunk.subarray(this.#from, this.#to);
    this.#chunk = undefined;
    this.#from = 0;
    this.#to = 0;
    return range;
  }

  #copyRange(): void {
    if (this.#chunk === undefined) return;
    const range = this.#takeRange(this.#chunk);
    this.#reserve(range.length);
    this.#buffer.set(range, this.#length);
    this.#length += range.length;
  }

  #list(sign: string, count: number, items: readonly Reply[], version: ProtocolVersion): void {
    this.#head(sign, count);
    const start = this.#length;
    let isReserved = false;
    for (const item of items) {
      this.write(item, version);
      if (isReserved || this.#length - start <= KEPT_BYTES_MAX) continue;
      // This reply is large, so reserve its full size now. Growing the buffer by repeated doubling would allocate up to
      // four times as much in total.
      isReserved = true;
      const endBytes = Math.min(
        REPLY_BYTES_MAX,
        start + replyBytes(items) + ITEM_FRAMING_BYTES * items.length + HEAD_BYTES_MAX,
      );
      this.#reserve(endBytes - this.#length);
    }
  }

  #text(sign: string, text: string): void {
    const sizeBytes = Buffer.byteLength(text);
    this.#head(sign, sizeBytes);
    this.#reserve(sizeBytes + 2);
    this.#length = setText(this.#buffer, this.#length, text);
    this.#lineEnd();
  }

  #bytes(bytes: Uint8Array): void {
    this.#head('$', bytes.length);
    this.#raw(bytes);
  }

  #raw(bytes: Uint8Array, length = bytes.length): void {
    this.#reserve(length + 2);
    copyBytes(bytes, 0, length, this.#buffer, this.#length);
    this.#length += length;
    this.#lineEnd();
  }

  #head(sign: string, value: number | bigint): void {
    this.#reserve(HEAD_BYTES_MAX);
    this.#buffer[this.#length] = sign.charCodeAt(0);
    this.#length = setText(this.#buffer, this.#length + 1, String(value));
    this.#lineEnd();
  }

  #line(text: string): void {
    this.#reserve(text.length * 3 + 2);
    this.#length = setText(this.#buffer, this.#length, text);
    this.#lineEnd();
  }

  #lineEnd(): void {
    this.#buffer[this.#length++] = 0x0d;
    this.#buffer[this.#length++] = 0x0a;
  }

  #reserve(sizeBytes: number): void {
    const wanted = this.#length + sizeBytes;
    if (wanted <= this.#buffer.length) return;
    if (wanted > REPLY_BYTES_MAX)
      throw new RangeError(`the reply exceeds the limit of ${REPLY_BYTES_MAX} bytes; request less data per command`);
    const larger = Buffer.allocUnsafeSlow(Math.max(wanted, this.#buffer.length * 2));
    this.#buffer.copy(larger, 0, 0, this.#length);
    this.#buffer = larger;
  }
}
