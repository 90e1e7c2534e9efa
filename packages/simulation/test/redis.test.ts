import assert from 'node:assert/strict';
import { checkSeed, checkUntil } from './run-seeds.ts';

describe('Redis clients of a simulated cluster under all faults', function () {
  this.timeout(120_000);

  it('see a strictly serializable history, in the order of each connection', async () => {
    await checkUntil({ workload: 'strings' }, { redisAcknowledged: 1_000 });
  });

  it('see collections of every type behave like the model, inline and paged', async () => {
    const writes = { hashWrites: 20, setWrites: 20, listWrites: 20, zsetWrites: 20, nativeCollectionWrites: 5 };
    await checkUntil({ workload: 'collections' }, { ...writes, inlineToPaged: 1, pagedToInline: 1, pagesFreed: 20 });
  });

  it('run the same way again from the same seed', async () => {
    for (const workload of ['strings', 'collections'] as const) {
      assert.equal((await checkSeed(14, { workload })).traceHash, (await checkSeed(14, { workload })).traceHash);
    }
  });
});
