import assert from 'node:assert/strict';
import { AccessRows, type Command, type ListFilter } from '@holdfast/protocol';
import { finish } from '@holdfast/tables';
import { hashId } from '../src/hash.ts';
import { isLive, metadataOf, SessionMachine, shardOf } from '../src/index.ts';
import { loadMachine } from '../src/machine-loader.ts';
import { itWithEvents } from './event-bounds.ts';
import { allDueIds, Driven, each, openMachine, options, sessionOf, store, takeSnapshot } from './harness.ts';
import { reachableKeys } from './stored-tables.ts';
import { TinyEngine } from './tiny-engine.ts';

const shards = 3;
const blocks = { blockBytes: 400, segmentBytes: 2_048, batchBytes: 1_024, mergeWidth: 3 };
/** IDs with equal hashes. */
const colliding = [
  ['fwpscgeqxormjamb', 'fwpscgeqkmtyefwp', 'scxondmmxormjamb', 'scxondmmkmtyefwp'],
  ['id-3bl8rf', 'id-5x15kw'],
  ['id-4sv7lj', 'id-8w1dug'],
  ['id-1mzcci', 'id-9k6r06'],
];
const ids = [
  ...colliding.flat(),
  ...Array.from({ length: 30 }, (_, i) => `s${i}`),
  ...Array.from({ length: 16 }, (_, i) => `${'ü'.repeat(70)}${i}`),
].sort(
  (left, right) =>
    shardOf(left, shards) - shardOf(right, shards) || Buffer.compare(Buffer.from(left), Buffer.from(right)),
);
const users = [null, 'u', ...(colliding[0] ?? [])];
const filters: readonly ListFilter[] = [
  {},
  { prefix: 's1' },
  { prefix: `${'ü'.repeat(70)}1` },
  { tag: 't' },
  { user: 'u' },
];
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Compares a machine that checkpoints, compacts, evicts and crashes with one that keeps everything in memory. */
async function compareWithMemory(seed: number): Promise<void> {
  let draws = seed * 1_000_000;
  const below = (bound: number): number => finish(++draws) % bound;
  const pick = <T>(items: readonly T[]): T => items[below(items.length)] as T;
  const tuning = {
    shards,
    blocks,
    memoryBytes: pick([0, 4_000, 1e6]),
    yieldTurn: turn,
  };
  const model = await Driven.open({ shards });
  let engine = new TinyEngine();
  let machine = await openMachine(engine, tuning);
  let timeMs = 1_000;
  const running: Promise<unknown>[] = [];

  const command = (): Command => {
    const id = pick(ids);
    const kind = below(7);
    if (kind === 0) return { type: 'delete', ids: [id] };
    if (kind === 1) return { type: 'touch', id, ttlMs: pick([null, 20, 900]) };
    if (kind === 2) return { type: 'regenerate', id, newId: pick(ids.filter((other) => other !== id)) };
    if (kind === 3) {
      const createdRevision = model.machine.get(id)?.createdRevision ?? 0;
      return { type: 'access', accesses: AccessRows.of([{ id, createdRevision, count: 1, lastAccessedAt: timeMs }]) };
    }
    const data = new Uint8Array(pick([0, 9, 50, 1_024, 1_025])).fill(draws);
    return store(id, { data, ttlMs: pick([null, 30, 300]), user: pick(users), tags: pick([[], ['t'], ['u', 't']]) });
  };
  const apply = (commands: readonly Command[]): void => {
    const entry = model.log.add(timeMs, commands);
    assert.deepEqual(machine.apply(entry), model.machine.apply(entry));
  };
  const list = async ({ prefix = '', tag, user }: ListFilter): Promise<void> => {
    const expected = ids
      .flatMap((id) => sessionOf(model.machine, id) ?? [])
      .filter((one) => isLive(one, timeMs) && one.id.startsWith(prefix))
      .filter((one) => (tag === undefined || one.tags.includes(tag)) && (user === undefined || one.user === user))
      .map((one) => ({ id: one.id, data: one.data, metadata: metadataOf(one) }));
    const filter = { prefix, ...(tag && { tag }), ...(user && { user }) };
    assert.deepEqual((await machine.list({ filter, limit: 99, cursor: null, withData: true }, timeMs)).items, expected);
  };
  const crash = async (): Promise<void> => {
    const { flushedIndex } = machine;
    engine = engine.copy();
    machine = await openMachine(engine, tuning);
    assert.ok(machine.appliedIndex >= flushedIndex);
    if (engine.size > 0) assert.equal(engine.size, await reachableKeys(engine), 'orphans are deleted');
    for (const entry of model.log.entries.slice(machine.appliedIndex - 1)) machine.apply(entry);
  };

  for (let step = 0; step < 300; step += 1) {
    timeMs += below(5);
    apply(Array.from({ length: 1 + below(4) }, command));
    const id = pick(ids);
    assert.deepEqual(sessionOf(machine, id), sessionOf(model.machine, id));
    const action = below(60);
    if (action < 10) running.push(machine.flush());
    else if (action < 12) running.push(machine.compact());
    else if (action < 14) running.push(machine.verify());
    else if (action < 20) running.push(list(pick(filters)));
    else if (action < 21) await crash();
    else if (action < 26) {
      const due = ids.filter((one) => (model.machine.get(one)?.expiresAt ?? Number.POSITIVE_INFINITY) <= timeMs);
      const found = await machine.dueIds(timeMs, 1 + below(9));
      assert.equal(found.length > 0, due.length > 0);
      assert.ok(found.every((one) => due.includes(one)));
      if (found.length > 0) apply([{ type: 'expire', ids: found }]);
    }
    for (let turns = below(8); turns > 0; turns -= 1) await turn();
  }
  await Promise.all(running);
  assert.deepEqual(await allDueIds(machine, timeMs + 1_000), await allDueIds(model.machine, timeMs + 1_000));
  const { chunks } = await takeSnapshot(machine);
  assert.deepEqual(chunks, (await takeSnapshot(model.machine)).chunks);
  const copy = await SessionMachine.install(new TinyEngine(), each(chunks), { ...options, ...tuning });
  assert.deepEqual((await takeSnapshot(copy)).chunks, chunks);
  while (machine.needsCompaction) await machine.compact();
  assert.equal(engine.size, await reachableKeys(engine), 'no block is leaked');
}

describe('the block store', () => {
  itWithEvents({ eventsMax: 4, touchesMax: 4 })(
    'matches a machine in memory through checkpoints, compactions, hash collisions and crashes',
    async () => {
      for (const group of colliding) assert.equal(new Set(group.map(hashId)).size, 1);
      for (let seed = 1; seed <= 8; seed += 1) {
        await compareWithMemory(seed).catch((cause: unknown) => {
          throw new Error(`seed ${seed} failed`, { cause });
        });
      }
    },
  );

  const many = Array.from({ length: 600 }, (_, i) => `s${i}`);
  const tuning = { blocks: { ...blocks, segmentBytes: 8_192 } };
  async function filled(): Promise<Driven> {
    const node = await Driven.open(tuning);
    node.applyAll(
      1_000,
      many.map((id) => store(id, { ttlMs: 1_000 })),
    );
    await node.machine.flush();
    return node;
  }

  itWithEvents({ eventsMax: 0 })('bounds its runs and its size under random overwrites', async () => {
    const node = await filled();
    const { size } = node.engine;
    for (let round = 0; round < 150; round += 1) {
      node.applyAll(
        1_000,
        Array.from({ length: 20 }, (_, i) => store(`s${finish(round * 20 + i) % many.length}`)),
      );
      await node.machine.flush();
      assert.ok(node.engine.size < 3 * size, `${node.engine.size} keys, ${size} at first`);
    }
    const { runs } = (await loadMachine(node.engine, options)).store.tables.sessions.stored;
    assert.ok(runs.length <= 12, `${runs.length} runs`);
  });

  itWithEvents({ eventsMax: 0 })('returns space when idle, except while a snapshot needs it', async () => {
    const node = await filled();
    const { machine, engine } = node;
    const { size } = engine;
    const snapshot = await machine.snapshotChunks();
    node.done(2_000, { type: 'expire', ids: many.slice(0, 240) });
    await machine.flush();
    while (machine.needsCompaction) await machine.compact();
    assert.equal(await (await SessionMachine.install(new TinyEngine(), snapshot.chunks, options)).count(), 600);
    await snapshot.release();
    while (machine.needsCompaction) await machine.compact();
    assert.ok(engine.size < 0.7 * size, `${engine.size} keys, ${size} at first`);
  });

  itWithEvents({ eventsMax: 0 })(
    'reads only directories to open, one block for a session, and none for an absent one',
    async () => {
      const { engine } = await filled();
      engine.reads = 0;
      const machine = await openMachine(engine, tuning);
      assert.ok(engine.reads < engine.size / 10, `${engine.reads} of ${engine.size} keys`);
      engine.reads = 0;
      for (const id of many) assert.equal(machine.get(`other ${id}`), undefined);
      assert.equal(machine.get('s7')?.ttlMs, 1_000);
      assert.equal(engine.reads, 1);
    },
  );
});
