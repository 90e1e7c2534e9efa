import { RequestError } from '@holdfast/protocol';
import { hiddenIdByte } from '../bytes.ts';
import type { HashBytes } from '../hash.ts';
import { decodeState, factsOf, type StateFacts } from '../machine-state.ts';
import { sealedBatches, sealedItems } from './sealed-items.ts';
import { damagedSnapshot, itemKinds } from './snapshot-items.ts';
import { preambles } from './snapshot-preamble.ts';

/** The offset of the ID in a session item. */
export const itemIdAt = 6;
const stateKinds: ReadonlySet<number> = new Set(Object.values(itemKinds).filter((kind) => kind !== itemKinds.entry));

/**
 * The session items of a snapshot, including hidden records. They are verified only once the iteration has ended.
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED
 */
export async function* sessionBatches(
  chunks: AsyncIterable<Uint8Array>,
  hashBytes: HashBytes,
): AsyncGenerator<Uint8Array[]> {
  for await (const items of sealedBatches(preambles.state, chunks, hashBytes)) {
    const batch: Uint8Array[] = [];
    for (const { kind, payload } of items) {
      if (kind === itemKinds.session) batch.push(payload);
      else if (!stateKinds.has(kind)) {
        throw new RequestError({
          code: 'UPGRADE_REQUIRED',
          problem: `the state contains items of unknown kind ${kind}`,
        });
      }
    }
    yield batch;
  }
}

/** Reads only the beginning of a snapshot. @throws {RequestError} CORRUPT, UPGRADE_REQUIRED */
export async function snapshotFacts(chunks: AsyncIterable<Uint8Array>, hashBytes: HashBytes): Promise<StateFacts> {
  for await (const { kind, payload } of sealedItems(preambles.state, chunks, hashBytes)) {
    if (kind === itemKinds.state) return factsOf(decodeState(payload));
  }
  throw damagedSnapshot('the state record is missing');
}

/** Hidden records do not count. */
export function countSessions(items: readonly Uint8Array[]): number {
  let count = 0;
  for (const item of items) if (item[itemIdAt] !== hiddenIdByte) count += 1;
  return count;
}
