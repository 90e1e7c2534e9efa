import { EncodedBulk } from './encoded-bulk.ts';
import { EncodedReply, MapReply, PairsReply, type Reply, Resp3Reply, SetReply, Status } from './reply.ts';

/** The shortest element is a RESP3 null. */
const ELEMENT_BYTES_MIN = 3;

/** A lower bound for a reply's encoded size. That can far exceed the data read, because a reply can repeat a value. */
export function replyBytes(reply: Reply): number {
  if (typeof reply === 'string' || reply instanceof Uint8Array) return ELEMENT_BYTES_MIN + reply.length;
  if (reply instanceof EncodedBulk) return ELEMENT_BYTES_MIN + reply.valueBytes;
  if (reply instanceof EncodedReply) return reply.bytes.length;
  if (Array.isArray(reply)) return reply.reduce((sum: number, item: Reply) => sum + replyBytes(item), 0);
  if (reply instanceof Status) return replyBytes(reply.text);
  if (reply instanceof MapReply || reply instanceof SetReply) return replyBytes(reply.items);
  if (reply instanceof PairsReply) return replyBytes(reply.pairs);
  if (reply instanceof Resp3Reply) return replyBytes(reply.inResp2);
  return reply instanceof Error ? replyBytes(reply.message) : ELEMENT_BYTES_MIN;
}
