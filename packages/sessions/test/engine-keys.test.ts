import assert from 'node:assert/strict';
import { AccessRows } from '@holdfast/protocol';
import fc from 'fast-check';
import { dataKey, rosterKey, sessionKey, tagKey, userKey } from '../src/engine/keys.ts';
import { type SessionMachine, shardOf } from '../src/index.ts';
import { audit, Driven, openMachine, options, sessionOf, store } from './harness.ts';

const ids = ['a', 'b', 'c', 'd'];
const name = (key: Uint8Array) => Buffer.from(key).toString('latin1');
const kinds = { expiry: 2, user: 3, tag: 4, roster: 18 };

const change = fc.record({
  id: fc.constantFrom(...ids),
  do: fc.constantFrom('store', 'store', 'touch', 'delete', 'expire', 'access', 'move', 'list'),
  user: fc.constantFrom(null, 'u', 'v'),
  tags: fc.subarray(['s', 't']),
  sizeBytes: fc.constantFrom(3, 5_000),
  ttlMs: fc.constantFrom(null, 50, 70_000, 200_000),
  to: fc.constantFrom(...ids),
});
type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;
const round = fc.record({
  before: fc.array(change, { maxLength: 6 }),
  during: fc.array(change, { maxLength: 6 }),
  /** After so many keys of the write, again and again. */
  every: fc.integer({ min: 1, max: 8 }),
  waitMs: fc.constantFrom(0, 60, 65_000),
});

/** What the engine should hold of the sessions that are there. */
function expectedKeys({ machine }: Driven): string[] {
  const keys = ids.flatMap((id) => {
    const session = sessionOf(machine, id);
    if (session === undefined) return [];
    const shard = shardOf(id, machine.shards);
    const { user, tags, sizeBytes } = session;
    return [
      sessionKey(shard, id),
      ...(sizeBytes > 1_024 ? [dataKey(shard, id)] : []),
      ...(user === null ? [] : [userKey(user, shard, id), rosterKey(user)]),
      ...tags.map((tag) => tagKey(tag, shard, id)),
    ];
  });
  return [...new Set(keys.map(name))].sort();
}

function keysIn({ engine }: Driven, isWanted: (area: number, kind: number) => boolean): string[] {
  const keys: string[] = [];
  engine.find((key) => {
    if (isWanted(((key[0] ?? 0) << 8) | (key[1] ?? 0), key[2] ?? 0)) keys.push(name(key));
    return false;
  });
  return keys.sort();
}

/** A list shows what was there when it was asked for, however long it takes. */
async function checkList(machine: SessionMachine, timeMs: number): Promise<void> {
  const there = ids
    .map((id) => sessionOf(machine, id))
    .filter((session) => session !== undefined && (session.expiresAt ?? timeMs + 1) > timeMs)
    .map((session) => `${session?.id} ${session?.revision} ${session?.lastAccessedAt} ${session?.data.length}`);
  const { items } = await machine.list({ filter: {}, limit: 10, cursor: null, withData: true }, timeMs);
  const shown = items.map(
    ({ id, data, metadata }) => `${id} ${metadata.revision} ${metadata.lastAccessedAt} ${data?.length}`,
  );
  assert.deepEqual(shown.sort(), there);
}

describe('the keys in the engine', () => {
  it('are those of the sessions that are there, whatever changed during writes', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(round, { maxLength: 12 }), fc.constantFrom(0, 1e9), async (rounds, memoryBytes) => {
        const yieldTurn = () => new Promise<void>((resolve) => setImmediate(resolve));
        const node = await Driven.open({ memoryBytes, yieldTurn, events: { eventsMax: 0 } });
        const { machine, engine } = node;
        let timeMs = 1_000;
        const lists: Promise<void>[] = [];
        const run = ({ do: what, id, to, ...more }: Change) => {
          if (what === 'store') node.apply(timeMs, store(id, { ...more, data: new Uint8Array(more.sizeBytes) }));
          else if (what === 'touch') node.apply(timeMs, { type: 'touch', id, ttlMs: more.ttlMs });
          else if (what === 'delete') node.apply(timeMs, { type: 'delete', ids: [id] });
          else if (what === 'expire') node.apply(timeMs, { type: 'expire', ids });
          else if (what === 'list') lists.push(checkList(machine, timeMs));
          else if (what === 'move') node.apply(timeMs, { type: 'regenerate', id, newId: to });
          else {
            const { createdRevision = 0 } = machine.get(id) ?? {};
            const accesses = AccessRows.of([{ id, createdRevision, count: 1, lastAccessedAt: timeMs }]);
            node.apply(timeMs, { type: 'access', accesses });
          }
        };
        for (const { before, during, every, waitMs } of rounds) {
          for (const one of before) run(one);
          const left = [...during];
          let written = 0;
          engine.beforeWrite = () => left.splice(0, 2).forEach(run);
          engine.afterKey = () => left.splice(0, ++written % every === 0 ? 1 : 0).forEach(run);
          await machine.flush();
          timeMs += waitMs;
          await machine.dueIds(timeMs, 10);
        }
        engine.afterKey = undefined;
        engine.beforeWrite = undefined;
        await Promise.all(lists);
        node.done(timeMs, { type: 'mark' });
        await machine.flush();
        const isContent = (area: number, kind: number) =>
          area < 0xffff || [kinds.user, kinds.tag, kinds.roster].includes(kind);
        assert.deepEqual(keysIn(node, isContent), expectedKeys(node));
        await audit(machine);
        const again = await openMachine(engine, options);
        for (const id of ids) assert.deepEqual(sessionOf(again, id), sessionOf(machine, id));
        // In the end all is due, and nothing is left in the index of what is gone.
        for (const laterMs of [timeMs + 300_000, timeMs + 300_001]) {
          again.apply(node.log.add(laterMs, [{ type: 'expire', ids: await again.dueIds(laterMs, 10) }]));
          await again.flush();
          await again.dueIds(laterMs, 10);
        }
        again.apply(node.log.add(timeMs + 300_002, [{ type: 'mark' }]));
        await again.flush();
        assert.deepEqual(
          keysIn(node, (area, kind) => area === 0xffff && kind === kinds.expiry),
          [],
        );
        for (const id of ids) assert.equal(again.get(id)?.expiresAt ?? null, null);
      }),
      { numRuns: 100 },
    );
  });
});
