// Tier: short
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Command } from '@holdfast/protocol';
import { keyOf } from '@holdfast/tables';
import { restoreChunks, SessionMachine } from '../src/index.ts';
import { loadMachine } from '../src/machine-loader.ts';
import { type Driven, each, openAtVersion, options, store, takeSnapshot } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const memoryBytes = 96_000;
const restoreId = 'r';

/** Its sessions take about twice its budget. */
async function fullNode(prefix: string): Promise<Driven> {
  const node = await openAtVersion(3, { memoryBytes, blocks: { mergeWidth: 2 } });
  for (let i = 0; i < 300; i++) node.done(10, store(`${prefix}${i}`, { data: new Uint8Array(500), user: `u${i}` }));
  await node.machine.flush();
  return node;
}

/** Stages a replacing restore, with a checkpoint after each chunk. Returns its commit. */
async function stage(node: Driven): Promise<Command> {
  const snapshot = await takeSnapshot((await fullNode('new')).machine);
  node.done(10, { type: 'restore-begin', restoreId, mode: 'replace', deletedAfter: null });
  let chunks = 0;
  for await (const { chunk } of restoreChunks(each(snapshot.chunks), options.hashBytes, 20_000)) {
    node.done(10, { type: 'restore-chunk', restoreId, number: chunks++, chunk });
    await node.machine.flush();
  }
  return { type: 'restore-commit', restoreId, chunks };
}

async function isCollected(reference: WeakRef<object>): Promise<boolean> {
  // A weak reference holds its target until the end of the turn.
  await nextTurn();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return reference.deref() === undefined;
}

describe('the session cache', () => {
  it('is empty after a snapshot install, and then keeps what is read', async () => {
    const { chunks } = await takeSnapshot((await fullNode('s')).machine);
    const copy = await SessionMachine.install(new TinyEngine(), each(chunks), { ...options, memoryBytes });
    assert.deepEqual(copy.memory, { usedBytes: 0, budgetBytes: memoryBytes, dirtyAccessBytes: 0 });
    for (let i = 0; i < 50; i++) copy.get(`s${i}`);
    assert.ok(copy.memory.usedBytes > 50 * 500);
  });

  it('holds no restored session at the commit, and has its budget afterwards', async () => {
    const node = await fullNode('old');
    node.done(10, await stage(node));
    assert.deepEqual(node.machine.memory, { usedBytes: 0, budgetBytes: memoryBytes, dirtyAccessBytes: 0 });
  });

  it('is released by the commit of a restore, even while a backup reads the old sessions', async () => {
    const node = await fullNode('old');
    const commit = await stage(node);
    const backup = await node.machine.snapshotChunks();
    const slab = new WeakRef(node.machine.get('old0')?.data.buffer ?? assert.fail('the session is missing'));
    assert.equal(await isCollected(slab), false);
    node.done(10, commit);
    assert.equal(await isCollected(slab), true);
    await node.machine.flush();
    const copy = await SessionMachine.install(new TinyEngine(), backup.chunks, options).finally(backup.release);
    assert.equal(copy.get('old0')?.sizeBytes, 500);
  });
});

describe('a staged restore', () => {
  it('caches user indexes up to a third of the session memory, and a sixteenth once they are live', async () => {
    const { state, store: tables } = await loadMachine(new TinyEngine(), { ...options, memoryBytes });
    const userIndexes = tables.tables.stagedUserIndexes;
    const cachedBytes = (): number => {
      for (let turn = 0; turn < 1_000; turn++) tables.freeMemory();
      return userIndexes.entries.currentBytes;
    };
    for (let i = 0; i < 1_000; i++) userIndexes.set(keyOf(Buffer.from(`u${i}`)), new Uint8Array(100));
    await tables.checkpoint(state);
    assert.ok(cachedBytes() <= memoryBytes / 3 && cachedBytes() > memoryBytes / 4, `${cachedBytes()} bytes`);
    tables.replace('userIndexes', userIndexes);
    tables.replace('stagedUserIndexes');
    assert.ok(cachedBytes() <= memoryBytes / 16, `${cachedBytes()} bytes`);
  });

  it('has its sessions compacted only after the commit', async () => {
    const node = await fullNode('old');
    const runs = async (name: 'sessions' | 'stagedSessions'): Promise<number> =>
      (await loadMachine(node.engine.copy(), options)).store.tables[name].stored.runs.length;
    const commit = await stage(node);
    const staged = await runs('stagedSessions');
    assert.equal(staged, (commit as { chunks: number }).chunks);
    node.done(10, commit);
    await node.machine.flush();
    assert.ok((await runs('sessions')) < staged);
  });
});
