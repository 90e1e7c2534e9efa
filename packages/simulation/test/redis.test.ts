import assert from 'node:assert/strict';
import { explain, runSeed } from '../src/index.ts';

const options = { redis: true, seconds: 15 };

describe('Redis clients of a simulated cluster under all faults', function () {
  this.timeout(120_000);

  it('see a strictly serializable history, in the order of each connection', async () => {
    let acknowledged = 0;
    for (let seed = 1; seed <= 6; seed += 1) {
      const result = await runSeed(seed, options);
      if (result.violation !== undefined) assert.fail(await explain(result, options));
      acknowledged += result.counts.redisAcknowledged;
    }
    assert.ok(acknowledged > 1_000, String(acknowledged));
  });

  it('run the same way again from the same seed', async () => {
    assert.equal((await runSeed(14, options)).traceHash, (await runSeed(14, options)).traceHash);
  });
});
