/** Command replies, independent of the RESP version. */

import type { EncodedBulk } from './encoded-bulk.ts';

/** Text and bytes are bulk strings, numbers are integers, lists are arrays. */
export type Reply =
  | null
  | number
  | bigint
  | string
  | Uint8Array
  | readonly Reply[]
  | Status
  | ReplyError
  | DoubleReply
  | MapReply
  | SetReply
  | PairsReply
  | Push
  | VerbatimText
  | Resp3Reply
  | EncodedReply
  | EncodedBulk
  | NullList;

/** A simple string, such as `OK`. */
export class Status {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** An error reply, whose first word is its code. It can be thrown, returned, or nested in an array reply. */
export class ReplyError extends Error {
  override readonly name = 'ReplyError';
}

/** RESP2 has no doubles, and sends this as a bulk string. */
export class DoubleReply {
  readonly value: number;
  constructor(value: number) {
    this.value = value;
  }
}

/** Alternating keys and values. RESP2 has no maps, and sends the array `inResp2`. */
export class MapReply {
  readonly items: readonly Reply[];
  readonly inResp2: readonly Reply[];
  constructor(items: readonly Reply[], inResp2 = items) {
    this.items = items;
    this.inResp2 = inResp2;
  }
}

export class SetReply {
  readonly items: readonly Reply[];
  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** A list of pairs, in which keys may repeat. RESP2 flattens it. */
export class PairsReply {
  readonly pairs: readonly (readonly [Reply, Reply])[];
  constructor(pairs: readonly (readonly [Reply, Reply])[]) {
    this.pairs = pairs;
  }

  /** `Array.flat` takes ten times as long. */
  get inResp2(): readonly Reply[] {
    const items: Reply[] = [];
    for (const pair of this.pairs) items.push(pair[0], pair[1]);
    return items;
  }
}

/** Consecutive push messages. RESP2 sends each as an array. */
export class Push {
  readonly messages: readonly (readonly Reply[])[];
  constructor(messages: readonly (readonly Reply[])[]) {
    this.messages = messages;
  }
}

export class VerbatimText {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** A script's boolean, NaN, big number or verbatim string. */
export class Resp3Reply {
  /** The RESP3 encoding, without the final CRLF. */
  readonly encoded: Uint8Array;
  readonly inResp2: Reply;
  constructor(encoded: Uint8Array, inResp2: Reply) {
    this.encoded = encoded;
    this.inResp2 = inResp2;
  }
}

/** A reply that is already encoded in the connection's RESP version, for example by the leader. */
export class EncodedReply {
  readonly bytes: Uint8Array;
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

export function isError(reply: Reply): boolean {
  return reply instanceof ReplyError || (reply instanceof EncodedReply && reply.bytes[0] === '-'.charCodeAt(0));
}

/** A null array, which RESP2 distinguishes from a null string. */
class NullList {}

export const nullList = new NullList();
export const ok = new Status('OK');
export const queued = new Status('QUEUED');
