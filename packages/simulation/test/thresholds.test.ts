import assert from 'node:assert/strict';
import { workloadKinds } from '../src/faults/kinds.ts';
import type { ProfileOptions } from '../src/faults/profile.ts';
import { loadSimulator } from '../src/patching/load-simulator.ts';
import { checkSeed } from './run-seeds.ts';

/** Several times what is needed. A search ends as soon as its thresholds were reached. */
const SEEDS_MAX = 100;
const SMALL = { nodes: 3, seconds: 2, faults: [] } as const;
const PACED_READS: ProfileOptions = {
  workload: 'crowd',
  seconds: 1,
  thresholds: ['replica.readSliceBytes', 'replica.loadSliceMs', 'replica.slowReadTurnMs', 'replica.listPagesMax'],
};
const RESTORES: ProfileOptions = { workload: 'restores', nodes: 1, seconds: 10 };
/** Backups and restores that their clients abandon. */
const ABANDONED: ProfileOptions = {
  ...RESTORES,
  thresholds: ['replica.backupIdleMs', 'replica.openBackupsMax', 'sessions.backupHoldMs', 'sessions.restoreIdleMs'],
};
const STEPPED_BACK: ProfileOptions = {
  workload: 'tokens',
  nodes: 1,
  seconds: 15,
  faults: ['crash-after-step'],
  faultEveryMs: 3_000,
};
const PROXIED_TOKENS: ProfileOptions = { workload: 'tokens', nodes: 1, seconds: 10, faults: ['proxy-partition'] };
const SLOW_WRITES: ProfileOptions = {
  workload: 'overload',
  faults: ['delay'],
  thresholds: ['client.latencyLimitTimeoutMs', 'client.latencyLimitWrites', 'client.slowProbeMs'],
};
const PROXY_STOPS: ProfileOptions = { workload: 'strings', nodes: 1, faults: ['proxy-crash'], faultEveryMs: 300 };
const BATCHED_GETS: ProfileOptions = {
  workload: 'strings',
  nodes: 1,
  proxies: 1,
  thresholds: ['redis.getBatchBytes'],
};
const SLOW_LEADERS: ProfileOptions = { workload: 'counters', seconds: 1, faults: ['slow-leaders'] };
const SNAPSHOTS: ProfileOptions = {
  workload: 'sessions',
  seconds: 8,
  faults: ['isolation', 'lag', 'restart'],
  faultEveryMs: 1_000,
};
/** Thresholds that need one particular workload or fault. One that is missing here can cost a hundred seeds. */
const RARE: Readonly<Record<string, ProfileOptions>> = {
  'replica.clockIdleMs': STEPPED_BACK,
  'replica.clockStartWaitMs': { ...STEPPED_BACK, workload: 'reads', nodes: 3, faults: ['skewed-start'] },
  'sessions.recentStepMs': STEPPED_BACK,
  'replica.clockStepPolls': STEPPED_BACK,
  'node.slowRecoveredAfterMs': SLOW_LEADERS,
  'node.slowHandOversMax': SLOW_LEADERS,
  'node.slowWaitMs': { workload: 'reads', faults: ['slow-links'] },
  'replica.leaseUnappliedMax': { workload: 'reads', leaseReads: true },
  'replica.readRetryMs': { workload: 'reads', faults: ['delay'] },
  'redis.scriptMs': { workload: 'strings', nodes: 1 },
  'redis.localNoticeMs': { workload: 'strings', nodes: 1 },
  'sessions.longOutputBytes': { workload: 'boundaries', nodes: 1 },
  'redis.reservedTurnMs': {
    workload: 'scripts',
    nodes: 1,
    thresholds: ['redis.reservedTurnMs', 'redis.pauseMsMin'],
  },
  'redis.pauseMsMin': { workload: 'scripts', nodes: 1 },
  'redis.slowRunMs': { workload: 'strings' },
  'redis.firstScriptUnits': { workload: 'strings' },
  'replica.sliceMsMin': { workload: 'strings' },
  'replica.slowRequestMs': { workload: 'strings', thresholds: ['replica.sliceMsMin', 'replica.slowRequestMs'] },
  'replica.interactiveMs': { workload: 'strings' },
  'redis.shortScriptBytes': { workload: 'strings' },
  'redis.shortRunCalls': { workload: 'strings' },
  'redis.sentScriptBytes': { workload: 'strings' },
  'redis.slowRunBudgetMs': { workload: 'strings', thresholds: ['redis.slowRunMs', 'redis.slowRunBudgetMs'] },
  'redis.proxyHoldMs': {
    workload: 'strings',
    proxies: 2,
    thresholds: ['redis.proxyHoldMs', 'frontend.admissionBytes'],
  },
  'redis.peerSilenceMs': { workload: 'strings', faults: ['delay'] },
  'frontend.defaultTimeoutMs': { workload: 'overload' },
  'frontend.waitingBytes': { workload: 'overload' },
  'client.latencyLimitTimeoutMs': SLOW_WRITES,
  'client.latencyLimitWrites': SLOW_WRITES,
  'client.slowProbeMs': SLOW_WRITES,
  'overload.sampleMs': { workload: 'overload' },
  'overload.failingSamples': { workload: 'overload' },
  'redis.changeLagMs': { workload: 'caching', faults: ['isolation'], faultEveryMs: 1_000 },
  'redis.stopPauseMs': PROXY_STOPS,
  'redis.stopCutOffMs': PROXY_STOPS,
  'redis.stopPipelineMs': { ...PROXY_STOPS, thresholds: ['redis.stopCutOffMs', 'redis.stopPipelineMs'] },
  'redis.messageBacklogBytes': { workload: 'notifications', nodes: 1 },
  'redis.streamDeliveryBytes': { workload: 'streams', nodes: 1 },
  'redis.overlappingCreations': { workload: 'policies', nodes: 1 },
  'redis.loginSlideMs': { workload: 'policies', nodes: 1 },
  'redis.loginSafeMs': { workload: 'policies', nodes: 1 },
  'redis.loginAddressIntervalMs': { workload: 'policies', nodes: 1 },
  'redis.loginBackgroundJobsMax': { workload: 'policies', nodes: 1 },
  'redis.endingPageItems': { workload: 'policies', nodes: 1 },
  'redis.returnOverlapMs': { workload: 'policies', nodes: 1 },
  'redis.endingPasses': { workload: 'policies', nodes: 1 },
  'redis.loginEvictionAttempts': { workload: 'policies', nodes: 1 },
  'redis.loginNonDevicesMax': { workload: 'policies', nodes: 1 },
  'redis.loginEvictionsPerWrite': { workload: 'policies', nodes: 1 },
  'redis.loginLimitAttempts': { workload: 'policies', nodes: 1 },
  'redis.loginRecordsPerReply': { workload: 'policies', nodes: 1 },
  'redis.markerRecheckMs': { workload: 'policies', nodes: 1 },
  'redis.markersRememberedMax': { workload: 'policies', nodes: 1 },
  'redis.trackedKeys': { workload: 'caching' },
  'redis.entryInvalidations': { workload: 'caching' },
  'frontend.clientBytesMin': { workload: 'strings', faults: ['memory-pressure'] },
  'replica.loadSliceMs': PACED_READS,
  'replica.slowReadTurnMs': PACED_READS,
  'replica.listPagesMax': PACED_READS,
  'sessions.historyCopyBytes': SNAPSHOTS,
  'sessions.historyPeriodsMax': SNAPSHOTS,
  'sessions.keptTouches': { workload: 'sessions', nodes: 1 },
  'sessions.missedDeletionBytes': RESTORES,
  'replica.tombstoneBytesMax': RESTORES,
  'replica.tombstoneBytesMin': RESTORES,
  'sessions.segmentSweepDelayMs': {
    ...RESTORES,
    thresholds: ['sessions.segmentSweepDelayMs', 'sessions.tombstoneKeptMs'],
  },
  'sessions.restoreFlushBytes': RESTORES,
  'sessions.restoreCopyBytes': { ...RESTORES, thresholds: ['sessions.restoreCopyBytes', 'backup.blockingMergeMs'] },
  'sessions.restoreAbandonedMs': RESTORES,
  'sessions.checkedPagesPerPass': RESTORES,
  'sessions.backupHoldsMax': RESTORES,
  'replica.backupSliceEntries': RESTORES,
  'backup.blockingMergeMs': RESTORES,
  'replica.backupIdleMs': ABANDONED,
  'replica.openBackupsMax': ABANDONED,
  'sessions.backupHoldMs': ABANDONED,
  'sessions.restoreIdleMs': ABANDONED,
  'client.deletionPageItems': { workload: 'iterators' },
  'client.balanceMs': { workload: 'strings', proxies: 1 },
  'proxy.tokenGraceMs': PROXIED_TOKENS,
  'proxy.credentialChecks': PROXIED_TOKENS,
  'proxy.idleUpstreamMs': PROXIED_TOKENS,
  'frontend.renewalMs': { workload: 'late-writes', seconds: 15 },
  'frontend.proxyBacklogBytes': { workload: 'late-writes', nodes: 1, proxies: 1 },
  'redis.getBatchBytes': BATCHED_GETS,
  'proxy.unbatchedReadBytes': { workload: 'strings', nodes: 1, proxies: 1 },
  'proxy.orphanAfterMs': { workload: 'strings', nodes: 1, proxies: 1 },
  'replica.skipReadMs': { workload: 'refreshes', faults: ['delay'] },
  'replica.waitingSkipsMax': { workload: 'refreshes', faults: ['delay'] },
  'replica.skipSearchedBytes': { workload: 'refreshes' },
  'replica.waitingWatchesMax': { workload: 'iterators', nodes: 1 },
  'replica.readsAwaitingTimeMax': { workload: 'reads', nodes: 1 },
};

/** Seeds that have reached a rare threshold. Its search begins there, and goes on if a change has made that seed miss it. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'replica.clockStartWaitMs': 4,
  'redis.scriptMs': 4,
  'redis.reservedTurnMs': 7,
  'frontend.defaultTimeoutMs': 3,
  'redis.loginLimitAttempts': 3,
  'redis.endingPageItems': 3,
  'redis.endingPasses': 3,
  'sessions.historyPeriodsMax': 4,
  'replica.readsAwaitingTimeMax': 8,
};

describe('thresholds in a simulated cluster', () => {
  it('are all reached', async function () {
    this.timeout(1_800_000);
    const { thresholdNames } = await loadSimulator();
    const workloads = workloadKinds.filter(
      (kind) => !['crowd', 'reads', 'notifications', 'iterators', 'scripts'].includes(kind),
    );
    let unreached = thresholdNames();
    assert.ok(unreached.includes('replica.heartbeatPauseBytes'));
    const run = async (seed: number, options: ProfileOptions): Promise<void> => {
      const { thresholdHits } = await checkSeed(seed, { ...SMALL, ...options });
      unreached = unreached.filter((name) => thresholdHits[name] === 0);
    };
    for (let seed = 1; seed <= SEEDS_MAX && unreached.some((name) => !(name in RARE)); seed += 1) {
      const faults = ([['lost-quorum'], ['memory-pressure'], []] as const)[seed % 3];
      // One low limit can keep the load from reaching another, so those that were reached return to their defaults.
      await run(seed, { thresholds: unreached, workload: workloads[seed % workloads.length], faults });
    }
    for (const [name, options] of Object.entries(RARE)) {
      for (let seed = FIRST_SEEDS[name] ?? 1; seed <= SEEDS_MAX && unreached.includes(name); seed += 1) {
        await run(seed, { thresholds: [name], ...options });
      }
    }
    assert.deepEqual(unreached, [], 'extend a workload, or lower the simulated range of these thresholds');
  });

  it('are lowered for some seeds, within their ranges, and restored after a run', async () => {
    const { profileOf, thresholdNames } = await loadSimulator();
    const name = 'replica.heartbeatPauseBytes';
    const values = Array.from({ length: 300 }, (_, i) => profileOf(i + 1).thresholds[name]);
    assert.ok(values.includes(undefined));
    assert.ok(new Set(values).size > 10 && values.every((value = 1) => value >= 1 && value <= 4_096));
    const options = { workload: 'sessions', nodes: 1, seconds: 1, faults: [] } as const;
    const hits = async (seed: number, thresholds: readonly string[]): Promise<number | undefined> =>
      (await checkSeed(seed, { ...options, thresholds })).thresholdHits[name];
    let seed = 1;
    while (!(await hits(seed, thresholdNames()))) assert.ok(++seed <= SEEDS_MAX, `no seed reaches ${name}`);
    assert.equal(await hits(seed, []), 0);
  });
});
