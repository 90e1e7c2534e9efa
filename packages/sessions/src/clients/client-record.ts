/** The record that deduplicates one client's retried writes, and its encoding on disk. */
import { decodeArray, Fields } from '@holdfast/protocol';
import { PackWriter } from '../pack-writer.ts';
import { CachedReplies } from './cached-replies.ts';
import { decodeReply } from './reply-codec.ts';

export interface Client {
  readonly createdMs: number;
  /** The log time of its last applied write. */
  lastUsedMs: number;
  /** The client awaits no replies below this sequence number, so they are forgotten. */
  lowestUnanswered: number;
  readonly replies: CachedReplies;
}

/** Sums of these properties of `CachedReplies`, over all clients in memory. */
export type ReplyTotals = Record<'count' | 'sizeBytes' | 'droppableBytes' | 'largeBytes', number>;

/** Space for the fields that precede the replies of an encoded client. */
const CLIENT_HEAD_BYTES = 32;

/** A client ID as a string of eight characters, for use as a map key. */
export function nameOf(id: Uint8Array): string {
  const pair = (i: number) => ((id[i] ?? 0) << 8) | (id[i + 1] ?? 0);
  return String.fromCharCode(pair(0), pair(2), pair(4), pair(6), pair(8), pair(10), pair(12), pair(14));
}

export function idOf(name: string): Uint8Array {
  const id = new Uint8Array(2 * name.length);
  for (let i = 0; i < name.length; i++) {
    id[2 * i] = name.charCodeAt(i) >>> 8;
    id[2 * i + 1] = name.charCodeAt(i) & 0xff;
  }
  return id;
}

/** Encodes a client as one flat array: its numeric fields, then each reply's sequence number, code and body. */
export function encodeClient({ createdMs, lastUsedMs, lowestUnanswered, replies }: Client): Uint8Array {
  replies.trim();
  const to = new PackWriter(replies.sizeBytes + CLIENT_HEAD_BYTES);
  to.array(3 + 3 * replies.count);
  for (const value of [createdMs, lastUsedMs, lowestUnanswered]) to.integer(value);
  replies.writeTo(to);
  return to.bytes.subarray(0, to.length);
}

export function decodeClient(value: Uint8Array): Client {
  const fields = new Fields(decodeArray(value, 'a client of the dedupe table'), 'a client of the dedupe table');
  const client: Client = {
    createdMs: fields.integer('createdMs'),
    lastUsedMs: fields.integer('lastUsedMs'),
    lowestUnanswered: fields.integer('lowestUnanswered'),
    replies: new CachedReplies(),
  };
  while (fields.left > 0) {
    const sequence = fields.integer('sequence');
    client.replies.add(sequence, decodeReply(fields.integer('code'), fields.bytes('reply')));
  }
  return client;
}
