/** Keys of the system table, which holds clients, events, the history and restore chunks. No key contains user data. */
import { viewOf } from '@holdfast/base';
import { KEY_PREFIX_BYTES, newKey, numberedKey } from '@holdfast/tables';

const kinds = {
  client: 17,
  change: 19,
  touch: 20,
  eventHeads: 21,
  staged: 22,
  history: 23,
  historyHead: 24,
} as const;
/** Touch events, which change only a session's timestamps, are stored separately. */
export const eventKinds = { change: kinds.change, touch: kinds.touch } as const;

interface KeyRange {
  readonly from: Uint8Array;
  /** Exclusive. */
  readonly to: Uint8Array;
}

export function clientKey(clientId: Uint8Array): Uint8Array {
  const key = newKey(kinds.client, clientId.length);
  key.set(clientId, KEY_PREFIX_BYTES);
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
  viewOf(key).setUint32(KEY_PREFIX_BYTES + 6, order);
  return key;
}

/** The key that stores the oldest positions from which the event log has no gaps. */
export function eventHeadsKey(): Uint8Array {
  return newKey(kinds.eventHeads);
}

/** A page of the history of ended sessions, named after its first ending. */
export function historyKey(revision: number, order: number): Uint8Array {
  return eventKey(kinds.history, revision, order);
}

export const historyRange = rangeOf(kinds.history);

export function historyHeadKey(): Uint8Array {
  return newKey(kinds.historyHead);
}

export function rangeOf(kind: number): KeyRange {
  return { from: newKey(kind), to: newKey(kind + 1) };
}
