import { decodeBatchHeader } from '@holdfast/protocol';
import { decodeConfChange, type Entry } from '@holdfast/raft';

/** Whether every node could apply a forwarded entry. A newer member may know batches or changes that this one does not. */
export function isKnownEntry({ type, data }: Entry, activeVersion: number): boolean {
  try {
    if (type !== 'EntryNormal') decodeConfChange(data);
    else if (data.length > 0) decodeBatchHeader(data, activeVersion);
    return true;
  } catch {
    return false;
  }
}
