// Tier: short
import assert from 'node:assert/strict';
import { Driven, LogMaker, openMachine, store } from './harness.ts';
import { storedRows } from './stored-tables.ts';

/** A machine in which one scan can be suspended when it yields. */
async function pausing() {
  let next = Promise.resolve();
  const yieldTurn = () => {
    const turn = next;
    next = Promise.resolve();
    return turn;
  };
  /** Suspends the next job that yields. @returns a function that resumes it */
  const pauseNext = () => {
    let resume = () => {};
    next = new Promise((resolve) => {
      resume = resolve;
    });
    return resume;
  };
  return { node: await Driven.open({ yieldTurn, blocks: { batchBytes: 65_536 } }), pauseNext };
}

const ids = Array.from({ length: 600 }, (_, i) => `s${i}`);
const everything = { filter: {}, limit: 1_000, cursor: null };
const turn = () => new Promise((resolve) => setImmediate(resolve));

describe('a long-running scan', () => {
  it('sees the state at its start, even if that was during a checkpoint', async () => {
    const { node, pauseNext } = await pausing();
    const storeAll = (user: string, prefix = '') =>
      node.applyAll(
        1_000,
        ids.map((id) => store(prefix + id, { user })),
      );
    storeAll('before');
    let resume = () => {};
    let listed = node.machine.list(everything);
    await listed;
    node.engine.beforeWrite = () => {
      node.engine.beforeWrite = undefined;
      storeAll('meanwhile');
      listed = node.machine.list(everything);
      resume = pauseNext();
    };
    await node.machine.flush();
    for (let i = 0; i < 3; i += 1) storeAll('after', `${i}-`);
    resume();
    const { items } = await listed;
    assert.deepEqual(new Set(items.map(({ metadata }) => metadata.user)), new Set(['meanwhile']));
    assert.equal(items.length, ids.length);
  });

  it('continues while a restore removes all sessions, and does not hold it up', async () => {
    const { node, pauseNext } = await pausing();
    const { machine, engine } = node;
    const storeAll = (ttlMs: number) =>
      node.applyAll(
        1_000,
        ids.map((id) => store(id, { ttlMs })),
      );
    storeAll(1_000);
    await machine.flush();
    storeAll(10_000);
    await machine.flush();
    const resumeList = pauseNext();
    const listed = machine.list(everything);
    await turn();
    for (const command of [
      { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null },
      { type: 'restore-commit', restoreId: 'r', chunks: 0 },
    ] as const) {
      node.done(2_000, command);
    }
    await machine.restores.finish(() => false);
    await machine.flush();
    resumeList();
    assert.deepEqual(await machine.dueIds(20_000, 10), []);
    assert.equal((await listed).items.length, ids.length);
    assert.equal((await machine.list(everything)).items.length, 0);
    await machine.flush();
    assert.equal(await storedRows(engine, 'sessions'), 0);
  });
});

describe('memory for sessions', () => {
  it('is bounded where sessions are only read', async () => {
    const { machine, engine } = await Driven.open();
    const log = new LogMaker();
    for (const id of ids) machine.apply(log.add(1_000, [store(id, { data: new Uint8Array(900) })]));
    await machine.flush();
    // The stored blocks are too large for this machine's block cache.
    const reader = await openMachine(engine, { memoryBytes: 100_000, blocks: { blockBytes: 1 } });
    const { get } = engine;
    let lookups = 0;
    engine.get = (key) => {
      lookups += 1;
      return get.call(engine, key);
    };
    for (let round = 0; round < 20; round += 1) for (const id of ids) assert.equal(reader.get(id)?.data.length, 900);
    assert.ok(lookups > 15 * ids.length, `${lookups} of ${20 * ids.length} reads went to the engine`);
  });
});
