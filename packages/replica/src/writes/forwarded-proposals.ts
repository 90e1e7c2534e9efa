import { decodeBatchHeader, stampTime, timeouts, transferMs } from '@holdfast/protocol';
import { decodeConfChange, type Entry, type Message } from '@holdfast/raft';

/**
 * Makes the proposals that a follower forwarded ready for the sequencer of this node, the leader. False when there is one
 * that not every node could apply; then none of them may go in.
 * @param sentAtMs the follower's log time when it sent them
 */
export function admitForwarded({ entries }: Message, activeVersion: number, sentAtMs: number): boolean {
  if (!entries.every((entry) => isKnown(entry, activeVersion))) return false;
  for (const { type, data } of entries) {
    // The batches of 0.3.0 carry no expiry. Their proposer sends them again while somebody waits.
    if (type === 'EntryNormal' && data.length > 0 && decodeBatchHeader(data).timeMs === 0)
      stampTime(data, Math.floor(sentAtMs) + timeouts.attemptMsMax + transferMs(data.length));
  }
  return true;
}

/** A member of a newer version may know batches, or kinds of change, that this one does not. */
function isKnown({ type, data }: Entry, activeVersion: number): boolean {
  try {
    if (type !== 'EntryNormal') decodeConfChange(data);
    else if (data.length > 0) decodeBatchHeader(data, activeVersion);
    return true;
  } catch {
    return false;
  }
}
