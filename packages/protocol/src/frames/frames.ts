/**
 * Request and reply frames. The layout is u8 kind, u8 version, u16 count, then the items, each a fixed-size header and
 * a body. Decoding copies no bodies. Encoding copies only small ones, into one buffer.
 */

import { textAt } from '../bytes/in-place.ts';
import { malformed } from '../bytes/pack.ts';
import { pooledBytes } from '../bytes/pooled-bytes.ts';
import { tooLarge, unsupportedFormat } from '../errors.ts';
import { limits } from '../limits/limits.ts';
import { decodeFailure, encodeFailure } from './failure-codec.ts';
import type { WireReply, WireRequest } from './wire.ts';

/** First byte of every frame between client and node. */
export const frameKinds = {
  hello: 1,
  welcome: 2,
  requests: 4,
  replies: 5,
  error: 6,
  leader: 7,
  challenge: 8,
  authenticate: 9,
  stall: 10,
  cancel: 11,
  advice: 12,
  identify: 13,
  'timed-requests': 14,
  'read-clock': 15,
  clock: 16,
  confirm: 17,
} as const;
export type FrameKind = keyof typeof frameKinds;
const kindsByCode = new Map<number | undefined, string>(Object.entries(frameKinds).map(([name, code]) => [code, name]));
export const FRAME_VERSION = 1;

export const FRAME_HEAD_BYTES = 4;
/** Bytes of a request in a frame besides its body: number u32, code u8, timeout u32, two f64, body length u32. */
export const REQUEST_HEAD_BYTES = 29;
/** In a `timed-requests` frame, an f64 follows: `arriveByMs`, or infinity. */
const TIMED_HEAD_BYTES = REQUEST_HEAD_BYTES + 8;
/** Added to the timeout of a request that has `isFirstAttempt`. */
const FIRST_ATTEMPT = 3 * 2 ** 30;
/** Added to the body length of a request whose body is preceded by its reason: a u8 length, and the text. */
const WITH_REASON = 2 ** 31;
/** Bytes of a reply in a frame besides its body: number u32, status u8, body length u32. */
export const REPLY_HEAD_BYTES = 9;

/** Bodies up to this size are copied into one buffer. Larger ones are sent as separate parts, without a copy. */
const GATHER_BYTES_MAX = 16_384;

/** @throws {RequestError} VALIDATION for an unknown kind; UPGRADE_REQUIRED for another frame version */
export function frameKind(frame: Uint8Array): FrameKind {
  const kind = frame[0];
  const name = kindsByCode.get(kind);
  if (name !== undefined) {
    if (frame[1] !== FRAME_VERSION) {
      throw unsupportedFormat(
        `the peer sends frames of version ${frame[1]}; the supported version is ${FRAME_VERSION}`,
      );
    }
    return name as FrameKind;
  }
  throw malformed('the frame', kind === undefined ? 'it is empty' : `kind ${kind} is not known`);
}

/**
 * Encodes requests as the parts of one frame, which is `timed-requests` if any of them has `arriveByMs`.
 * @throws {RequestError} TOO_LARGE if the requests do not fit in one frame
 */
export function encodeRequestFrame(requests: readonly WireRequest[]): Uint8Array[] {
  const isTimed = requests.some(({ arriveByMs }) => arriveByMs !== undefined);
  const kind = isTimed ? 'timed-requests' : 'requests';
  const headBytes = isTimed ? TIMED_HEAD_BYTES : REQUEST_HEAD_BYTES;
  const bodies = requests.map(bodyWithReason);
  const writer = new ItemWriter(kind, requests.length, headBytes, (i) => bodies[i]?.length ?? 0);
  let next = 0;
  for (const request of requests) {
    const body = bodies[next++] as Uint8Array;
    const { view, at } = writer.head();
    view.setUint32(at, request.number);
    view.setUint8(at + 4, request.operationCode);
    view.setUint32(at + 5, request.timeoutMs + (request.isFirstAttempt ? FIRST_ATTEMPT : 0));
    view.setFloat64(at + 9, request.sequence);
    view.setFloat64(at + 17, request.lowestUnanswered);
    view.setUint32(at + 25, body.length + (request.reason === undefined ? 0 : WITH_REASON));
    if (isTimed) view.setFloat64(at + 29, request.arriveByMs ?? Number.POSITIVE_INFINITY);
    writer.body(body);
  }
  return writer.parts;
}

function bodyWithReason({ reason, body }: WireRequest): Uint8Array {
  if (reason === undefined) return body;
  const text = Buffer.from(reason);
  return Buffer.concat([Uint8Array.of(text.length), text, body]);
}

/**
 * Decodes a request frame; bodies are views on it. The numbers are checked for their ranges, the bodies not at all.
 * @throws {RequestError} VALIDATION, UPGRADE_REQUIRED
 */
export function decodeRequestFrame(frame: Uint8Array): WireRequest[] {
  const isTimed = frame[0] === frameKinds['timed-requests'];
  const view = openItems(frame, isTimed ? 'timed-requests' : 'requests');
  const headBytes = isTimed ? TIMED_HEAD_BYTES : REQUEST_HEAD_BYTES;
  const requests: WireRequest[] = [];
  let at = FRAME_HEAD_BYTES;
  for (let left = view.getUint16(2); left > 0; left--) {
    if (at + headBytes > frame.length) throw malformed('the request frame', 'it ends too early');
    const length = view.getUint32(at + 25);
    const hasReason = length >= WITH_REASON;
    const bodyBytes = hasReason ? length - WITH_REASON : length;
    const bodyFrom = at + headBytes;
    if (bodyBytes > frame.length - bodyFrom) throw malformed('the request frame', 'a request is longer than the frame');
    const sequence = view.getFloat64(at + 9);
    const lowestUnanswered = view.getFloat64(at + 17);
    if (!isCount(sequence) || !isCount(lowestUnanswered) || lowestUnanswered > sequence) {
      throw malformed('the request frame', 'its sequence numbers are wrong');
    }
    const reasonEnd = hasReason ? bodyFrom + 1 + (frame[bodyFrom] ?? 0) : bodyFrom;
    if (reasonEnd > bodyFrom + bodyBytes) throw malformed('the request frame', 'a reason is longer than its request');
    const reason = hasReason ? textAt(frame, bodyFrom + 1, reasonEnd) : undefined;
    if (hasReason && reason === undefined) throw malformed('the request frame', 'a reason is not UTF-8');
    const timeout = view.getUint32(at + 5);
    const isFirstAttempt = timeout >= FIRST_ATTEMPT && timeout - FIRST_ATTEMPT <= limits.timeoutMsMax;
    requests.push({
      number: view.getUint32(at),
      operationCode: view.getUint8(at + 4),
      timeoutMs: isFirstAttempt ? timeout - FIRST_ATTEMPT : timeout,
      sequence,
      lowestUnanswered,
      arriveByMs: isTimed ? view.getFloat64(at + 29) : undefined,
      isFirstAttempt: isFirstAttempt || undefined,
      reason,
      body: frame.subarray(reasonEnd, bodyFrom + bodyBytes),
    });
    at = bodyFrom + bodyBytes;
  }
  if (at !== frame.length) throw malformed('the request frame', 'there are bytes after its end');
  return requests;
}

/**
 * Encodes replies as the parts of one frame. Callers can compute its size in advance with `REPLY_HEAD_BYTES`.
 * @throws {RequestError} TOO_LARGE if the replies do not fit in one frame
 */
export function encodeReplyFrame(replies: readonly WireReply[]): Uint8Array[] {
  const bodies = replies.map((reply) => (reply.ok ? reply.body : encodeFailure(reply.failure)));
  const writer = new ItemWriter('replies', replies.length, REPLY_HEAD_BYTES, (i) => bodies[i]?.length ?? 0);
  for (const [i, reply] of replies.entries()) {
    const body = bodies[i] ?? new Uint8Array(0);
    const { view, at } = writer.head();
    view.setUint32(at, reply.number);
    view.setUint8(at + 4, reply.ok ? 0 : 1);
    view.setUint32(at + 5, body.length);
    writer.body(body);
  }
  return writer.parts;
}

/**
 * Decodes a reply frame; bodies are views on it.
 * @throws {RequestError} VALIDATION, UPGRADE_REQUIRED
 */
export function decodeReplyFrame(frame: Uint8Array): WireReply[] {
  const view = openItems(frame, 'replies');
  const replies: WireReply[] = [];
  let at = FRAME_HEAD_BYTES;
  for (let left = view.getUint16(2); left > 0; left--) {
    if (at + REPLY_HEAD_BYTES > frame.length) throw malformed('the reply frame', 'it ends too early');
    const number = view.getUint32(at);
    const status = view.getUint8(at + 4);
    const bodyBytes = view.getUint32(at + 5);
    const bodyFrom = at + REPLY_HEAD_BYTES;
    if (bodyBytes > frame.length - bodyFrom) throw malformed('the reply frame', 'a reply is longer than the frame');
    const body = frame.subarray(bodyFrom, bodyFrom + bodyBytes);
    if (status === 0) replies.push({ number, ok: true, body });
    else if (status === 1) replies.push({ number, ok: false, failure: decodeFailure(body) });
    else throw malformed('the reply frame', `status ${status} is not known`);
    at = bodyFrom + bodyBytes;
  }
  if (at !== frame.length) throw malformed('the reply frame', 'there are bytes after its end');
  return replies;
}

function openItems(frame: Uint8Array, kind: FrameKind): DataView {
  if (frameKind(frame) !== kind) throw malformed('the frame', `expected a ${kind} frame`);
  if (frame.length < FRAME_HEAD_BYTES) throw malformed('the frame', 'it ends too early');
  return new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
}

export function isCount(value: number): boolean {
  return value >= 0 && Number.isSafeInteger(value);
}

/** Writes item heads and small bodies into one buffer, and splits it into parts around each large body. */
class ItemWriter {
  readonly parts: Uint8Array[] = [];
  readonly #buffer: Uint8Array;
  readonly #view: DataView;
  readonly #headBytes: number;
  #at = FRAME_HEAD_BYTES;
  #cut = 0;

  constructor(kind: FrameKind, count: number, headBytes: number, bodyBytes: (i: number) => number) {
    let gathered = FRAME_HEAD_BYTES + count * headBytes;
    let total = gathered;
    for (let i = 0; i < count; i++) {
      const size = bodyBytes(i);
      total += size;
      if (size <= GATHER_BYTES_MAX) gathered += size;
    }
    if (total > limits.frameBytesMax || count > limits.itemsPerFrameMax) {
      throw tooLarge(`a frame of ${count} ${kind}`, total, limits.frameBytesMax);
    }
    this.#buffer = pooledBytes(gathered);
    this.#view = new DataView(this.#buffer.buffer, this.#buffer.byteOffset, gathered);
    this.#headBytes = headBytes;
    this.#view.setUint8(0, frameKinds[kind]);
    this.#view.setUint8(1, FRAME_VERSION);
    this.#view.setUint16(2, count);
    if (count === 0) this.parts.push(this.#buffer);
    this.#last = count;
  }

  #last: number;

  head(): { readonly view: DataView; readonly at: number } {
    const at = this.#at;
    this.#at += this.#headBytes;
    return { view: this.#view, at };
  }

  body(body: Uint8Array): void {
    if (body.length <= GATHER_BYTES_MAX) {
      this.#buffer.set(body, this.#at);
      this.#at += body.length;
    } else {
      this.parts.push(this.#buffer.subarray(this.#cut, this.#at), body);
      this.#cut = this.#at;
    }
    this.#last -= 1;
    if (this.#last === 0 && this.#cut < this.#at) this.parts.push(this.#buffer.subarray(this.#cut, this.#at));
  }
}
