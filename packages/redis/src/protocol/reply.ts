/** What commands answer, whichever version of the protocol it is written in. */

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

/** A word such as `OK`. */
export class Status {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** An error; its first word is what programs look at. Thrown or answered: an error within a list is an answer. */
export class ReplyError extends Error {
  override readonly name = 'ReplyError';
}

/** A score. RESP2 has no doubles, and sends it as a bulk string. */
export class DoubleReply {
  readonly value: number;
  constructor(value: number) {
    this.value = value;
  }
}

/** Keys and values by turns. RESP2 knows no maps, and sends the list `inResp2`. */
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

/** A list of pairs, in which keys may repeat. RESP2 tells them as one list. */
export class PairsReply {
  readonly pairs: readonly (readonly [Reply, Reply])[];
  constructor(pairs: readonly (readonly [Reply, Reply])[]) {
    this.pairs = pairs;
  }
}

/** Messages, one after the other, that may come unasked. RESP2 tells each as a list. */
export class Push {
  readonly messages: readonly (readonly Reply[])[];
  constructor(messages: readonly (readonly Reply[])[]) {
    this.messages = messages;
  }
}

/** Text for people. */
export class VerbatimText {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** A script's boolean, double, big number or verbatim string. */
export class Resp3Reply {
  /** Without the final line end. */
  readonly encoded: Uint8Array;
  readonly inResp2: Reply;
  constructor(encoded: Uint8Array, inResp2: Reply) {
    this.encoded = encoded;
    this.inResp2 = inResp2;
  }
}

/** A reply that the leader has encoded, in the protocol version of the connection. */
export class EncodedReply {
  readonly bytes: Uint8Array;
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

export function isError(reply: Reply): boolean {
  return reply instanceof ReplyError || (reply instanceof EncodedReply && reply.bytes[0] === '-'.charCodeAt(0));
}

/** Null where a list was expected: RESP2 tells them apart. */
class NullList {}

export const nullList = new NullList();
export const ok = new Status('OK');
export const queued = new Status('QUEUED');
