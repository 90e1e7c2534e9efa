import { compareBytes, copyOf, viewOf } from '@holdfast/base';
import { unsupportedFormat } from '@holdfast/protocol';
import { HIDDEN_ID_BYTE } from '../bytes.ts';
import type { HashBytes } from '../hash.ts';
import { decodeState, infoOf, type StateInfo } from '../machine-state.ts';
import { ACCESS_VALUE_BYTES, readsIn } from '../records/access-table.ts';
import { headAt, LABELS_AT } from '../records/record-codec.ts';
import { type ClusterSettings, settingsOf } from '../restore/cluster-settings.ts';
import { damagedSnapshot, itemKinds } from './snapshot-items.ts';
import { preambles } from './snapshot-preamble.ts';
import { verifiedBatches, verifiedItems } from './verified-items.ts';

export const ITEM_ID_AT = 6;
const stateKinds: ReadonlySet<number> = new Set(Object.values(itemKinds).filter((kind) => kind !== itemKinds.entry));

/**
 * Yields a snapshot's sessions, with their access statistics merged in, and the internal records of collections. The
 * checksum is verified only at the end of the iteration.
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED
 */
export async function* sessionBatches(
  chunks: AsyncIterable<Uint8Array>,
  hashBytes: HashBytes,
): AsyncGenerator<Uint8Array[]> {
  let access: Uint8Array | undefined;
  for await (const items of verifiedBatches(preambles.state, chunks, hashBytes)) {
    const batch: Uint8Array[] = [];
    for (const { kind, payload } of items) {
      if (kind === itemKinds.session) batch.push(access === undefined ? payload : withReads(payload, access));
      else if (!stateKinds.has(kind)) {
        throw unsupportedFormat(`the state contains items of unknown kind ${kind}`);
      }
      access = kind === itemKinds.access ? payload : undefined;
    }
    yield batch;
  }
}

/**
 * Adds the statistics in `access` to a session item. The item is unchanged if it is malformed, or if `access` belongs
 * to another session, which a recovery dropped as damaged.
 */
function withReads(item: Uint8Array, access: Uint8Array): Uint8Array {
  const id = access.subarray(ACCESS_VALUE_BYTES);
  const head = ITEM_ID_AT + id.length;
  if (id.length === 0 || item.length < head + LABELS_AT || viewOf(item).getUint16(0) !== id.length) return item;
  const reads = readsIn(viewOf(access), 0, viewOf(item).getFloat64(head + headAt.createdRevision));
  if (reads === undefined || compareBytes(id, item.subarray(ITEM_ID_AT, head)) !== 0) return item;
  const merged = copyOf(item);
  const view = viewOf(merged);
  const accessCount = view.getFloat64(head + headAt.accessCount) + reads.accessCount;
  const lastAccessedAt = Math.max(view.getFloat64(head + headAt.lastAccessedAt), reads.lastAccessedAt);
  view.setFloat64(head + headAt.accessCount, Math.min(accessCount, Number.MAX_SAFE_INTEGER));
  view.setFloat64(head + headAt.lastAccessedAt, lastAccessedAt);
  return merged;
}

/** Reads only the beginning of a snapshot. @throws {RequestError} CORRUPT, UPGRADE_REQUIRED, VALIDATION */
export async function snapshotInfo(
  chunks: AsyncIterable<Uint8Array>,
  hashBytes: HashBytes,
): Promise<StateInfo & { readonly settings: ClusterSettings; readonly revokedTokens: Uint8Array }> {
  for await (const { kind, payload } of verifiedItems(preambles.state, chunks, hashBytes)) {
    if (kind !== itemKinds.state) continue;
    const state = decodeState(payload);
    return { ...infoOf(state), settings: settingsOf(state), revokedTokens: state.revokedTokens.export() };
  }
  throw damagedSnapshot('the state record is missing');
}

/** Counts the items, except internal records such as collection pages. */
export function countSessions(items: readonly Uint8Array[]): number {
  let count = 0;
  for (const item of items) if (item[ITEM_ID_AT] !== HIDDEN_ID_BYTE) count += 1;
  return count;
}
