/** Bounds a user's pending and machine records, which no limit on devices counts. */
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import { deviceIn, type ListItem, loginKeyOf } from '@holdfast/protocol';
import { writeInBackground } from './background-writes.ts';
import {
  allRecordsOf,
  evictInBatches,
  fewRecordsOf,
  inOrderOfEviction,
  readOwn,
  recordsPerReply,
  stateOf,
} from './limits.ts';

/** A user's pending and machine records under one prefix. One transaction can evict that many. */
const nonDevicesMax = new Threshold('redis.loginNonDevicesMax', 100, [1, 3]);
const LARGE_USERS_MAX = 1_000;

/**
 * For each node or proxy, and each user with very many records, the number of logins that still skip the bound. It grows with
 * the user's records, so that the average login reads no more of them than any other user's may.
 */
const skips = new WeakMap<Requester['service'], Map<string, number>>();

/** Evicts the pending and machine records for which a new one leaves no room. */
export async function boundNonDevices(requester: Requester, id: string, user: string): Promise<void> {
  const { service } = requester;
  const prefix = loginKeyOf(id)?.kindPrefix ?? id;
  const [skipsOf, name] = [skips.get(service) ?? new Map<string, number>(), JSON.stringify([user, prefix])];
  const left = skipsOf.get(name) ?? 0;
  if (left > 0) return void skipsOf.set(name, left - 1);
  skipsOf.delete(name);
  const records = await fewRecordsOf(requester, user, prefix);
  if (records !== undefined) return evictSurplus(requester, id, user, records);
  writeInBackground(requester, ['bound', user, prefix], async (patient) => {
    const all = await allRecordsOf(patient, user, prefix);
    const devices = all.filter((record) => stateOf(record) === undefined).length;
    if (skipsOf.size >= LARGE_USERS_MAX) skipsOf.clear();
    skips.set(service, skipsOf.set(name, Math.floor(devices / recordsPerReply.value)));
    await evictSurplus(patient, id, user, all);
  });
}

/** Each eviction takes from the label with the most records, so that a script displaces its own logins, and not a browser's. */
async function evictSurplus(
  requester: Requester,
  id: string,
  user: string,
  records: readonly ListItem[],
): Promise<void> {
  const newest = records.find((record) => record.id === id);
  const older = records.filter(
    (other) => other !== newest && stateOf(other) && other.metadata.createdAt <= (newest?.metadata.createdAt ?? 0),
  );
  if (newest === undefined || !nonDevicesMax.isReachedBy(older.length)) return;
  const labels = new Map([newest, ...older].map(({ id, metadata }) => [id, deviceIn(metadata.tags)]));
  const counts = new Map<string | undefined, number>();
  for (const label of labels.values()) counts.set(label, (counts.get(label) ?? 0) + 1);
  // A record's weight is the number of records that its label has when its turn comes.
  const weighted = (await inOrderOfEviction(requester, older)).map((record) => {
    const label = labels.get(record.id);
    const weight = counts.get(label) ?? 0;
    counts.set(label, weight - 1);
    return { ...record, weight };
  });
  weighted.sort((left, right) => right.weight - left.weight);
  const own = await readOwn(requester, id, user);
  if (own !== undefined)
    await evictInBatches(requester, own, weighted.slice(0, older.length + 1 - nonDevicesMax.value));
}
