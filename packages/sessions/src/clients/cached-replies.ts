import { copyOf, invariant, Threshold } from '@holdfast/base';
import { PackReader } from '../pack-reader.ts';
import { PackWriter } from '../pack-writer.ts';
import type { Reply } from '../types.ts';
import { decodeReply, droppedReply, FAILURE_CODE, largeBytesOf, writeReply } from './reply-codec.ts';

/** A checkpoint calls `trim`, which shrinks the buffer if `capacity > 2 * used + SPARE_BYTES_MAX`. */
const SPARE_BYTES_MAX = 1_024;
/** Between checkpoints more unused space is allowed, so that a busy client does not allocate for each burst. */
const SPARE_BYTES_BETWEEN_FLUSHES = 262_144;

/** When cached replies exceed a size limit, those above this size lose their bodies first. */
export const largeReplyBytes = new Threshold('sessions.largeReplyBytes', 1_024, [32, 256]);
/** Shorter reply bodies, including the `retry` reply to `effects`, are never dropped, since that saves little. */
const DROPPED_BODY_BYTES_MIN = 16;

const reader = new PackReader();
/** Scratch space for encoding one reply. */
const writer = new PackWriter(4_096);

/**
 * One client's replies, cached for its retries and ordered by sequence number. They share one buffer, so an idle client
 * takes little more memory than its last reply. Each is four MessagePack values: a size estimate (`largeBytesOf`, not
 * written by `writeTo`), the sequence number, the operation code (0 for a failure) and the body.
 */
export class CachedReplies {
  #bytes: Uint8Array = new Uint8Array(0);
  /** The range of `#bytes` that holds replies. */
  #start = 0;
  #end = 0;
  #count = 0;
  /** The highest sequence number in the cache. Meaningless while the cache is empty. */
  #last = 0;
  #largeBytes = 0;
  #droppableBytes = 0;

  /** @param bytes the `bytes` of another instance */
  static copyOf(bytes: Uint8Array): CachedReplies {
    const replies = new CachedReplies();
    replies.#bytes = copyOf(bytes);
    while (replies.#end < bytes.length) {
      replies.#largeBytes += replies.#open(replies.#end);
      const sequence = reader.integer();
      invariant(replies.#count === 0 || sequence > replies.#last, 'replies are ordered by sequence number');
      replies.#last = sequence;
      if (skipBody()) replies.#countDroppable(reader.at - replies.#end, 1);
      replies.#end = reader.at;
      replies.#count += 1;
    }
    return replies;
  }

  /** A view, valid until the next change. */
  get bytes(): Uint8Array {
    return this.#bytes.subarray(this.#start, this.#end);
  }

  get count(): number {
    return this.#count;
  }

  get sizeBytes(): number {
    return this.#end - this.#start;
  }

  /** The size of the large replies whose bodies can be dropped. */
  get droppableBytes(): number {
    return this.#droppableBytes;
  }

  /** The estimated size of the replies to operations that can return much data. State machine version 3 limits it. */
  get largeBytes(): number {
    return this.#largeBytes;
  }

  get(sequence: number): Reply | undefined {
    // The fast path for a new request that arrives in order.
    if (this.#count === 0 || sequence > this.#last) return undefined;
    this.#open(this.#offsetOf(sequence));
    if (reader.integer() !== sequence) return undefined;
    const code = reader.integer();
    // Copy the body, because the buffer is reused.
    return decodeReply(code, reader.binary().slice());
  }

  /** @returns the encoded size of the reply */
  add(sequence: number, reply: Reply): number {
    const largeBytes = largeBytesOf(reply);
    writer.length = 0;
    writer.integer(largeBytes);
    writer.integer(sequence);
    writeReply(writer, reply);
    const sizeBytes = writer.length;
    this.#reserve(sizeBytes);
    let at = this.#end;
    if (this.#count === 0 || sequence > this.#last) this.#last = sequence;
    else {
      at = this.#offsetOf(sequence);
      this.#open(at);
      invariant(reader.integer() > sequence, 'a write has one reply');
      this.#bytes.copyWithin(at + sizeBytes, at, this.#end);
    }
    this.#bytes.set(writer.bytes.subarray(0, sizeBytes), at);
    this.#end += sizeBytes;
    this.#count += 1;
    this.#largeBytes += largeBytes;
    if (largeReplyBytes.isExceededBy(sizeBytes)) {
      this.#open(at);
      reader.integer();
      if (skipBody()) this.#countDroppable(sizeBytes, 1);
    }
    return sizeBytes;
  }

  /**
   * Replaces replies by `droppedReply` until the cache fits into `sizeBytesMax`. Large replies go first, then the
   * others, each oldest first. A failure is never replaced, because `droppedReply` would claim that the write was
   * applied.
   */
  dropBodies(sizeBytesMax: number): void {
    this.#dropLargerThan(largeReplyBytes.value, sizeBytesMax);
    this.#dropLargerThan(0, sizeBytesMax);
    this.trim();
  }

  dropLargeBodies(): void {
    this.#dropLargerThan(largeReplyBytes.value, 0);
    this.trim();
  }

  #countDroppable(replyBytes: number, sign: 1 | -1): void {
    if (replyBytes > largeReplyBytes.value) this.#droppableBytes += sign * replyBytes;
  }

  #dropLargerThan(replyBytes: number, sizeBytesMax: number): void {
    const bytes = this.#bytes;
    let from = this.#start;
    let to = from;
    while (from < this.#end && this.sizeBytes - (from - to) > sizeBytesMax) {
      const largeBytes = this.#open(from);
      const sequence = reader.integer();
      const isDroppable = skipBody();
      const end = reader.at;
      if (isDroppable && end - from > replyBytes) {
        this.#countDroppable(end - from, -1);
        writer.length = 0;
        writer.integer(0);
        writer.integer(sequence);
        writeReply(writer, droppedReply);
        bytes.set(writer.bytes.subarray(0, writer.length), to);
        to += writer.length;
        this.#largeBytes -= largeBytes;
      } else {
        if (to < from) bytes.copyWithin(to, from, end);
        to += end - from;
      }
      from = end;
    }
    if (to < from) bytes.copyWithin(to, from, this.#end);
    this.#end -= from - to;
  }

  /** Removes the reply with this sequence number, which must be a failure. */
  removeFailure(sequence: number): void {
    const at = this.#offsetOf(sequence);
    this.#largeBytes -= this.#open(at);
    invariant(reader.integer() === sequence && !skipBody(), 'only a kept failure is removed');
    this.#bytes.copyWithin(at, reader.at, this.#end);
    this.#end -= reader.at - at;
    this.#count -= 1;
    for (let next = this.#start; next < this.#end; next = skipReply()) {
      this.#open(next);
      this.#last = reader.integer();
    }
  }

  forgetBelow(sequence: number): void {
    while (this.#count > 0) {
      const largeBytes = this.#open(this.#start);
      if (reader.integer() >= sequence) break;
      if (skipBody()) this.#countDroppable(reader.at - this.#start, -1);
      this.#start = reader.at;
      this.#count -= 1;
      this.#largeBytes -= largeBytes;
    }
    if (this.#count === 0) {
      this.#start = 0;
      this.#end = 0;
    }
    if (this.#bytes.length > 4 * this.sizeBytes + SPARE_BYTES_BETWEEN_FLUSHES) this.trim();
  }

  /** Writes the sequence number, operation code and body of each reply. */
  writeTo(to: PackWriter): void {
    for (let at = this.#start; at < this.#end;) {
      this.#open(at);
      const from = reader.at;
      reader.integer();
      at = skipReply();
      to.append(this.#bytes, from, at);
    }
  }

  trim(): void {
    const used = this.#end - this.#start;
    if (this.#bytes.length > 2 * used + SPARE_BYTES_MAX) this.#moveTo(new Uint8Array(used));
  }

  /** Ensures free space after the last reply. */
  #reserve(moreBytes: number): void {
    if (this.#end + moreBytes <= this.#bytes.length) return;
    const needed = this.#end - this.#start + moreBytes;
    // The first reply gets an exact fit, because most clients have only one.
    if (this.#count === 0) this.#moveTo(new Uint8Array(needed));
    else this.#moveTo(4 * needed <= 3 * this.#bytes.length ? this.#bytes : new Uint8Array(2 * needed));
  }

  #moveTo(bytes: Uint8Array): void {
    const used = this.#end - this.#start;
    bytes.set(this.#bytes.subarray(this.#start, this.#end));
    this.#bytes = bytes;
    this.#start = 0;
    this.#end = used;
  }

  /** The offset of the first reply with this sequence number or a higher one. */
  #offsetOf(sequence: number): number {
    let at = this.#start;
    while (at < this.#end) {
      this.#open(at);
      if (reader.integer() >= sequence) break;
      at = skipReply();
    }
    return at;
  }

  /** Positions the reader at the sequence number of the reply at `at`, and returns its `largeBytesOf` value. */
  #open(at: number): number {
    reader.open(this.#bytes, at);
    return reader.integer();
  }
}

/** Passes over the rest of the reply whose sequence was just read. Returns whether its body can be dropped. */
function skipBody(): boolean {
  const code = reader.integer();
  return reader.skip() >= DROPPED_BODY_BYTES_MIN && code !== FAILURE_CODE;
}

/** Skips the rest of the reply whose sequence number was just read, and returns its end offset. */
function skipReply(): number {
  reader.skip();
  reader.skip();
  return reader.at;
}
