import { decodeBatchHeader, RequestError, stampTime, transferMs } from '@holdfast/protocol';
import { decodeConfChange, type Message } from '@holdfast/raft';

/** For the batches of 0.3.0, which carry no expiry. Their proposer sends them again while somebody waits. */
const DEFAULT_EXPIRY_MS = 3_000;

/**
 * Makes the proposals that a follower forwarded ready for the sequencer of this node, the leader. False when there is one
 * that not every node could apply; then none of them may go in.
 * @param sentAtMs the follower's log time when it sent them
 */
export function admitForwarded({ entries }: Message, activeVersion: number, sentAtMs: number): boolean {
  for (const { type, data } of entries) {
    if (type === 'EntryNormal') {
      if (data.length > 0 && !isKnownBatch(data, activeVersion)) return false;
    } else if (!isKnownConfChange(data)) return false;
  }
  for (const { type, data } of entries) {
    if (type === 'EntryNormal' && data.length > 0 && decodeBatchHeader(data).timeMs === 0)
      stampTime(data, Math.floor(sentAtMs) + DEFAULT_EXPIRY_MS + transferMs(data.length));
  }
  return true;
}

function isKnownBatch(data: Uint8Array, activeVersion: number): boolean {
  try {
    decodeBatchHeader(data, activeVersion);
    return true;
  } catch (error) {
    if (error instanceof RequestError) return false;
    throw error;
  }
}

/** A member of a newer version may know kinds of change that this one does not. */
function isKnownConfChange(data: Uint8Array): boolean {
  try {
    decodeConfChange(data);
    return true;
  } catch {
    return false;
  }
}
