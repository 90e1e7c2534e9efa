import assert from 'node:assert/strict';
import { type ProfileOptions, workloadKinds } from '../src/faults/profile.ts';
import { loadSimulator } from '../src/patching/load-simulator.ts';
import { checkSeed } from './run-seeds.ts';

/** Several times what is needed. The search ends as soon as every threshold was reached. */
const SEEDS_MAX = 200;
const PACED_READS: ProfileOptions = {
  workload: 'crowd',
  faults: [],
  thresholds: ['replica.readSliceBytes', 'replica.loadSliceMs', 'replica.slowReadTurnMs', 'replica.listPagesMax'],
};
/** Thresholds that need one particular workload or fault. They get every seed once nothing else is unreached. */
const RARE: Readonly<Record<string, ProfileOptions>> = {
  'redis.scriptMs': { workload: 'counters', faults: [] },
  'redis.slowRunMs': { workload: 'counters', faults: [] },
  'redis.slowRunBudgetMs': { workload: 'counters', faults: [] },
  'frontend.defaultTimeoutMs': { workload: 'overload', faults: [] },
  'redis.changeLagMs': { workload: 'caching', faults: ['isolation'], faultEveryMs: 1_000 },
  'redis.pendingInvalidationBytes': { workload: 'caching', faults: [] },
  'redis.trackedKeys': { workload: 'caching', faults: [] },
  'redis.entryInvalidations': { workload: 'caching', faults: [] },
  'frontend.clientBytesMin': { workload: 'strings', faults: ['memory-pressure'], seconds: 20 },
  'replica.loadSliceMs': PACED_READS,
  'replica.slowReadTurnMs': PACED_READS,
  'replica.listPagesMax': PACED_READS,
};

describe('thresholds in a simulated cluster', () => {
  it('are all reached', async function () {
    this.timeout(300_000);
    const { thresholdNames } = await loadSimulator();
    const workloads = workloadKinds.filter((kind) => kind !== 'crowd' && kind !== 'reads');
    let unreached = thresholdNames();
    assert.ok(unreached.includes('replica.heartbeatPauseBytes'));
    for (let seed = 1; seed <= SEEDS_MAX && unreached.length > 0; seed += 1) {
      // One low limit can keep the load from reaching another, so those that were reached return to their defaults.
      const options: ProfileOptions = {
        thresholds: unreached,
        workload: workloads[seed % workloads.length],
        nodes: 3,
        seconds: 5,
        faults: seed % 3 === 0 ? ['lost-quorum'] : seed % 3 === 1 ? ['memory-pressure'] : [],
        ...(unreached.every((name) => name in RARE) && RARE[unreached[0] ?? '']),
      };
      const { thresholdHits } = await checkSeed(seed, options);
      unreached = unreached.filter((name) => thresholdHits[name] === 0);
    }
    assert.deepEqual(unreached, [], 'extend a workload, or lower the simulated range of these thresholds');
  });

  it('are lowered for some seeds, within their ranges, and restored after a run', async () => {
    const { profileOf, thresholdNames } = await loadSimulator();
    const name = 'replica.heartbeatPauseBytes';
    const values = Array.from({ length: 100 }, (_, i) => profileOf(i + 1).thresholds[name]);
    assert.ok(values.includes(undefined));
    assert.ok(new Set(values).size > 10 && values.every((value = 1) => value >= 1 && value <= 4_096));
    const options = { workload: 'sessions', nodes: 1, seconds: 1, faults: [] } as const;
    assert.ok((await checkSeed(1, { ...options, thresholds: thresholdNames() })).thresholdHits[name]);
    assert.equal((await checkSeed(1, { ...options, thresholds: [] })).thresholdHits[name], 0);
  });
});
