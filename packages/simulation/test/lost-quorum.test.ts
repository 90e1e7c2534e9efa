import assert from 'node:assert/strict';
import { explain, runSeed } from '../src/index.ts';

describe('a simulated cluster that loses its quorum', () => {
  it('is recovered through crashes, from a complete survivor and from one that lags', async function () {
    this.timeout(120_000);
    const options = { nodes: 3, seconds: 12, faults: ['lost-quorum', 'isolation', 'delay', 'crash'] } as const;
    let [lossless, lossy] = [0, 0];
    for (let seed = 1; lossless === 0 || lossy === 0; seed += 1) {
      assert.ok(seed <= 100, `${lossless} recoveries without loss, ${lossy} with`);
      const result = await runSeed(seed, options);
      if (result.violation !== undefined) assert.fail(await explain(result, options));
      lossless += result.counts.losslessRecoveries;
      lossy += result.counts.lossyRecoveries;
    }
  });
});
