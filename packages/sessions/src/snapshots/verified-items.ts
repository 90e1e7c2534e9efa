import { decodeArray, Fields, RequestError } from '@holdfast/protocol';
import { builtInVersions } from '../versions.ts';
import { damagedSnapshot, type ItemBytes, itemBatches, itemKinds } from './snapshot-items.ts';
import { checkPreamble } from './snapshot-preamble.ts';

/**
 * The items between the preamble and the checksum trailer. They are verified only once the iteration has ended.
 * @param magic the string with which the preamble must begin
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED
 */
export async function* verifiedBatches(
  magic: string,
  chunks: AsyncIterable<Uint8Array>,
  hashBytes: (bytes: Uint8Array, seed: number) => number,
): AsyncGenerator<ItemBytes[]> {
  let hash = 0;
  let isOpened = false;
  let hasTrailer = false;
  for await (const items of itemBatches(chunks)) {
    const contents: ItemBytes[] = [];
    for (const item of items) {
      const { kind, payload } = item;
      if (hasTrailer) throw damagedSnapshot('unexpected items after the checksum trailer');
      if (!isOpened) {
        if (kind !== itemKinds.preamble) throw damagedSnapshot('invalid header');
        decoded(() => checkPreamble(magic, payload, builtInVersions));
        isOpened = true;
      } else if (kind === itemKinds.trailer) {
        const expectedHash = decoded(() =>
          new Fields(decodeArray(payload, 'the checksum trailer'), 'the checksum trailer').integer('hash'),
        );
        if (expectedHash !== hash) throw damagedSnapshot('checksum mismatch');
        hasTrailer = true;
      } else contents.push(item);
      hash = hashBytes(payload, hash) >>> 0;
    }
    yield contents;
  }
  if (!hasTrailer) throw damagedSnapshot('it is truncated');
}

export async function* verifiedItems(...parameters: Parameters<typeof verifiedBatches>): AsyncGenerator<ItemBytes> {
  for await (const items of verifiedBatches(...parameters)) yield* items;
}

function decoded<T>(decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw error instanceof RequestError && error.code === 'VALIDATION' ? damagedSnapshot(error.message) : error;
  }
}
