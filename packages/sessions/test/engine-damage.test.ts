// Tier: short
import assert from 'node:assert/strict';
import { rootKey } from '@holdfast/tables';
import { utf8 } from '../src/bytes.ts';
import type { SessionMachine } from '../src/index.ts';
import { loadMachine } from '../src/machine-loader.ts';
import { openAtVersion, openMachine, options, sessionOf, store, takeSnapshot } from './harness.ts';
import type { TinyEngine } from './tiny-engine.ts';

const ids = ['a', 'b', 'c'];

/** Has a user index, a tombstone, separately stored data and a bitmap. Every block has a live row. */
async function filled(): Promise<TinyEngine> {
  const node = await openAtVersion(5);
  for (const id of ids) node.done(1_000, store(id, { data: new Uint8Array(2_000).fill(7), user: 'u' }));
  await node.machine.flush();
  node.done(1_000, { type: 'delete', ids: ['c'] });
  await node.machine.flush();
  return node.engine;
}

const reads: Record<string, (machine: SessionMachine) => unknown> = {
  get: (machine) => ids.map((id) => sessionOf(machine, id)),
  list: (machine) => machine.list({ filter: {}, limit: 10, cursor: null, withData: true }),
  'list by user': (machine) => machine.list({ filter: { user: 'u' }, limit: 10, cursor: null }),
  snapshot: takeSnapshot,
  'snapshot of blocks': (machine) => takeSnapshot(machine, true),
};

describe('a damaged engine', () => {
  for (const [what, value] of Object.entries({ missing: undefined, replaced: Uint8Array.of(0, 2, 3) })) {
    it(`never gives a wrong answer, and fails verification, whichever value is ${what}`, async () => {
      const whole = await filled();
      for (const key of whole.keys.filter((one) => Buffer.compare(one, rootKey) !== 0)) {
        const engine = whole.copy();
        await engine.write([value === undefined ? { type: 'del', key } : { type: 'put', key, value }]);
        for (const [how, read] of Object.entries(reads)) {
          const expected = await read(await openMachine(whole));
          await openMachine(engine)
            .then(read)
            .then(
              (answer) => assert.deepEqual(answer, expected, how),
              (error) => assert.equal(error.code, 'ENGINE_DAMAGED', how),
            );
        }
        await assert.rejects(async () => (await openMachine(engine)).verify(), { code: 'ENGINE_DAMAGED' });
        assert.equal((await engine.failed).code, 'ENGINE_DAMAGED');
      }
    });
  }

  it('does not serve data that belongs to another version of the session', async () => {
    const engine = await filled();
    const key = engine.keys.find((one) => engine.get(one)!.length > 6_000)!;
    await engine.write([{ type: 'put', key, value: engine.get(key)!.map((byte) => (byte === 7 ? 8 : byte)) }]);
    const machine = await openMachine(engine);
    assert.throws(() => machine.get('a'), { code: 'ENGINE_DAMAGED', message: /separately stored session data/ });
  });

  for (const [table, key, message] of [
    ['sessions', 'a', /found 1 sessions .* expected 2/],
    ['userIndexes', 'u', /the per-user indexes list 0/],
  ] as const) {
    it(`gives no snapshot if its ${table} contradict the rest of the state`, async () => {
      const engine = await filled();
      const loaded = await loadMachine(engine, options);
      loaded.store.tables[table].set(utf8(key), undefined);
      await loaded.store.checkpoint(loaded.state);
      const machine = await openMachine(engine);
      await assert.rejects(machine.verify(), { code: 'ENGINE_DAMAGED', message });
      for (const prefersBlocks of [false, true])
        await assert.rejects(takeSnapshot(machine, prefersBlocks), { code: 'ENGINE_DAMAGED', message });
    });
  }
});
