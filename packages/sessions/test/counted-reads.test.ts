import assert from 'node:assert/strict';
import { AccessRows } from '@holdfast/protocol';
import { audit, Driven, openMachine, store } from './harness.ts';

const ids = Array.from({ length: 1_200 }, (_, i) => `${['s', 'ü', '\ufeff', '😀'][i % 4]}${i}`);

/** Sessions that the engine has, and what counts one read of each in one command. */
async function written(memoryBytes: number): Promise<{ driven: Driven; countAll: () => void }> {
  const driven = await Driven.open({ memoryBytes });
  for (const id of ids) driven.done(1, store(id, { user: id, tags: ['t'], ttlMs: 60_000 }));
  const accesses = AccessRows.of(
    ids.map((id) => ({
      id,
      createdRevision: driven.machine.get(id)?.createdRevision ?? 0,
      count: 1,
      lastAccessedAt: 2,
    })),
  );
  await driven.machine.flush();
  const countAll = () => assert.deepEqual(driven.done(2, { type: 'access', accesses }), { counted: ids.length });
  return { driven, countAll };
}

async function countsInEngine({ engine }: Driven): Promise<unknown[]> {
  const machine = await audit(await openMachine(engine));
  return [...new Set(ids.map((id) => machine.get(id)?.accessCount))];
}

for (const [where, memoryBytes] of Object.entries({ 'in memory': 16_777_216, 'in the engine alone': 1 })) {
  describe(`counted reads of sessions ${where}`, () => {
    it('are excluded from a checkpoint in progress', async () => {
      const { driven, countAll } = await written(memoryBytes);
      countAll();
      driven.engine.beforeWrite = countAll;
      await driven.machine.flush();
      driven.engine.beforeWrite = undefined;
      assert.deepEqual(await countsInEngine(driven), [1]);
    });

    it('leave no more keys behind a deletion than sessions that were not read', async () => {
      const keysLeft = async (isRead: boolean) => {
        const { driven, countAll } = await written(memoryBytes);
        if (isRead) countAll();
        for (const id of ids) driven.done(3, { type: 'take', id });
        await driven.machine.flush();
        return driven.engine.size;
      };
      assert.equal(await keysLeft(true), await keysLeft(false));
    });
  });
}
