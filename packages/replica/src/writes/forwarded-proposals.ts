import { decodeBatchHeader } from '@holdfast/protocol';
import { decodeConfChange, type Entry } from '@holdfast/raft';

/** Whether a forwarded entry has a format that all nodes can apply. A member on a newer release may send other formats. */
export function isKnownEntry({ type, data }: Entry, activeVersion: number): boolean {
  try {
    if (type !== 'EntryNormal') decodeConfChange(data);
    else if (data.length > 0) decodeBatchHeader(data, activeVersion);
    return true;
  } catch {
    return false;
  }
}
