/** Keys of the engine and of the system table. None contains user data. */
import { viewOf } from '../bytes.ts';

const kinds = {
  root: 16,
  client: 17,
  change: 19,
  touch: 20,
  eventHeads: 21,
  staged: 22,
  block: 32,
  bitmap: 33,
} as const;
/** Touches are stored separately from other events. */
export const eventKinds = { change: kinds.change, touch: kinds.touch } as const;
/** The prefix of every key: two bytes and its kind. */
export const keyPrefixBytes = 3;

interface KeyRange {
  readonly from: Uint8Array;
  /** Exclusive. */
  readonly to: Uint8Array;
}

export const rootKey = newKey(kinds.root);

/** Blocks sort before all keys that are overwritten, so LevelDB's new tables do not overlap those with older blocks. */
export function blockKey(number: number): Uint8Array {
  const key = numberedKey(kinds.block, number, 6);
  key[1] = 0xfe;
  return key;
}

export function bitmapKey(firstBlock: number): Uint8Array {
  return numberedKey(kinds.bitmap, firstBlock, 6);
}

export function clientKey(clientId: Uint8Array): Uint8Array {
  const key = newKey(kinds.client, clientId.length);
  key.set(clientId, keyPrefixBytes);
  return key;
}

export const clientRange = rangeOf(kinds.client);

/** A chunk of sessions that are waiting to be restored. */
export function stagedKey(number: number): Uint8Array {
  return numberedKey(kinds.staged, number, 4);
}

export const stagedRange = rangeOf(kinds.staged);

/** A page of events, named after its first event. */
export function eventKey(kind: number, revision: number, order: number): Uint8Array {
  const key = newKey(kind, 10);
  key.set(numberedKey(kind, revision, 6));
  viewOf(key).setUint32(keyPrefixBytes + 6, order);
  return key;
}

/** The positions from which the stored events are complete. */
export function eventHeadsKey(): Uint8Array {
  return newKey(kinds.eventHeads);
}

export function rangeOf(kind: number): KeyRange {
  return { from: newKey(kind), to: newKey(kind + 1) };
}

function numberedKey(kind: number, number: number, numberBytes: number): Uint8Array {
  const key = newKey(kind, numberBytes);
  for (let at = key.length - 1, rest = number; at >= keyPrefixBytes; at -= 1, rest = Math.floor(rest / 256))
    key[at] = rest;
  return key;
}

function newKey(kind: number, restBytes = 0): Uint8Array {
  const key = new Uint8Array(keyPrefixBytes + restBytes);
  key[0] = 0xff;
  key[1] = 0xff;
  key[2] = kind;
  return key;
}
