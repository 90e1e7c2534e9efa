/** Conditions that a store meets in production: many sessions, and an outage of its database. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { all, clear, destroy, freshId, get, length, sessionData, set } from './calls.ts';
import type { ConformanceCase, OutageCase } from './types.ts';

/** Enough to span several pages, since stores usually list and delete 100 to 1,000 sessions at a time. */
const SESSIONS = 1_100;
const CONCURRENT_CALLS = 100;
const HOUR_MS = 3_600_000;
const RECOVERY_MS = 30_000;

/** Cases with over a thousand sessions. They clear the store, and may take several seconds. */
export const largeStoreCases: readonly ConformanceCase[] = [
  {
    level: 'optional',
    name: 'counts, lists and clears several pages of sessions',
    async run(store) {
      if (store.clear === undefined) return;
      await clear(store);
      const ids = Array.from({ length: SESSIONS }, freshId);
      await forEach(ids, (id) => set(store, id, sessionData({ name: id }, HOUR_MS)));
      if (store.length !== undefined) assert.equal(await length(store), SESSIONS);
      if (store.all !== undefined) {
        const found: { name: string }[] = Object.values((await all(store)) ?? {});
        assert.deepEqual(found.map(({ name }) => name).sort(), ids.toSorted());
      }
      await clear(store);
      await forEach(ids, async (id) => assert.equal(await get(store, id), undefined, 'clear has left a session'));
    },
  },
];

/** Cases with a database outage. They set no timeout, so the store must fail its calls instead of hanging. */
export const outageCases: readonly OutageCase[] = [
  {
    name: 'reports failures during an outage, and has its sessions afterwards',
    async run(store, outage) {
      const [kept, ended] = [freshId(), freshId()];
      for (const id of [kept, ended]) await set(store, id, sessionData({ name: 'ada' }, HOUR_MS));
      await outage.begin();
      try {
        await Promise.all([
          assert.rejects(set(store, freshId(), sessionData()), 'set has reported success'),
          assert.rejects(destroy(store, ended), 'destroy has reported success'),
          failsOr(get(store, kept), (found) => assert.equal(found?.name, 'ada', 'get has logged a user out')),
          store.length && failsOr(length(store), (count) => assert.ok(count, 'length has found no session')),
          store.all &&
            failsOr(all(store), (found) => assert.ok(Object.keys(found ?? {}).length, 'all has found no session')),
        ]);
      } finally {
        await outage.end();
      }
      await retried(() => set(store, freshId(), sessionData()));
      assert.equal((await retried(() => get(store, kept)))?.name, 'ada');
    },
  },
];

async function forEach(ids: readonly string[], call: (id: string) => Promise<void>): Promise<void> {
  for (let at = 0; at < ids.length; at += CONCURRENT_CALLS)
    await Promise.all(ids.slice(at, at + CONCURRENT_CALLS).map(call));
}

/** During an outage, a read may fail. If it succeeds, for example from a stale copy, its result must pass `check`. */
function failsOr<T>(read: Promise<T>, check: (result: T) => void): Promise<void> {
  return read.then(check, () => {});
}

async function retried<T>(call: () => Promise<T>): Promise<T> {
  for (const untilMs = performance.now() + RECOVERY_MS; ; await sleep(100)) {
    try {
      return await call();
    } catch (error) {
      if (performance.now() > untilMs) throw error;
    }
  }
}
