import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { checkSeed, checkUntil } from './run-seeds.ts';

const SMALL = { nodes: 3, seconds: 2, workload: 'mix' } as const;
const SMALL_FLAGS = Object.entries(SMALL).flatMap(([name, value]) => [`--${name}`, String(value)]);
const main = fileURLToPath(new URL('../src/main.ts', import.meta.url));

async function traceHashInAnotherProcess(seed: number): Promise<string | undefined> {
  const args = [...process.execArgv, main, '--seed', String(seed), ...SMALL_FLAGS];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return /trace hash (\w+)/.exec(stdout)?.[1];
}

describe('a simulated cluster under all faults', function () {
  this.timeout(600_000);

  for (const seed of [2, 3])
    it(`keeps every invariant and recovers with default options (seed ${seed})`, () => checkSeed(seed));

  it('runs the same way again from the same seed, in this process and in another', async () => {
    const first = await checkSeed(14, SMALL);
    const second = await checkSeed(14, SMALL);
    assert.equal(second.traceHash, first.traceHash);
    assert.deepEqual(second.counts, first.counts);
    assert.equal(await traceHashInAnotherProcess(14), first.traceHash);
    assert.notEqual((await checkSeed(15, SMALL)).traceHash, first.traceHash);
  });

  it('refuses writes while too few disks have free space, and accepts them again', async () => {
    await checkUntil({ faults: ['disk-full'], workload: 'sessions', nodes: 1, seconds: 3 }, { noSpace: 1 });
  });

  it('reaches every step of the memory budget, and recovers', async () => {
    const thresholds = ['frontend.clientBytesMin', 'frontend.memoryCheckBytes'];
    await checkUntil(
      { faults: ['memory-pressure'], thresholds, workload: 'strings', nodes: 1, seconds: 5 },
      { cacheShrinks: 1, clientsDisconnectedForMemory: 1 },
    );
    // With those thresholds, clients are usually disconnected before a write can be refused.
    await checkUntil({ faults: ['memory-pressure'], workload: 'sessions', nodes: 1, seconds: 15 }, { noSpace: 1 });
  });

  it('crashes nodes, sends snapshots and loses responses in its runs', async () => {
    await checkUntil(
      {},
      {
        crashes: 4,
        statesSent: 1,
        acknowledged: 500,
        redisAcknowledged: 500,
        reads: 500,
        refusedWrites: 20,
        unknown: 20,
        pagesFreed: 1,
        swept: 12,
        stalls: 1,
        secondFaults: 1,
        checkedRestarts: 10,
      },
    );
  });

  it('serves without a minority, also through a proxy, while callers give up', async () => {
    await checkUntil(
      { workload: 'counters', nodes: 3, proxies: 1, seconds: 1, faults: ['lost-minority'], thresholds: [] },
      { lostMinorities: 1, abandonedBursts: 1 },
    );
  });

  it('serves clients again that it has forgotten while they were idle', async () => {
    await checkUntil(
      { workload: 'counters', nodes: 1, seconds: 3, faults: ['idle'], thresholds: [] },
      { longIdlePeriods: 1 },
    );
  });

  it('changes members, also two at once', async () => {
    const options = { workload: 'sessions', nodes: 4, seconds: 5, faults: ['removals', 'membership'] } as const;
    await checkUntil(options, { membershipChanges: 1, concurrentRemovals: 2 });
  });

  it('bootstraps and joins through crashes, lost responses and a wiped disk', async () => {
    await checkUntil(
      { workload: 'sessions', nodes: 3, seconds: 1, faults: ['bootstrap'] },
      { bootstraps: 6, joins: 4, crashesBeforeJoining: 4, joinResets: 1, wipesInBootstrap: 1 },
    );
  });

  it('replaces lost disks, rebuilds engines and resumes snapshot transfers', async () => {
    await checkUntil(
      { workload: 'sessions', nodes: 3, seconds: 10, faults: ['wipe', 'engine-damage', 'stream-reset'] },
      { lostLogs: 1, replacements: 1, selfReplacements: 1, engineRepairs: 1, lostStates: 1, resumedSnapshots: 1 },
    );
  });

  it('moves nodes, refuses their copies, and loses, duplicates and reorders Raft messages', async () => {
    const faults = ['move', 'copy', 'restart', 'loss', 'duplication', 'reordering'] as const;
    const ofNodes = { addressChanges: 1, copiesRefused: 1, copiesRefusedByPeers: 1, gracefulStops: 1 };
    const ofMessages = { lostFrames: 1, duplicatedFrames: 1, reorderedFrames: 1 };
    await checkUntil({ workload: 'sessions', nodes: 3, seconds: 5, faults }, { ...ofNodes, ...ofMessages });
  });

  it('writes, reads and deletes blocks, and restarts after interrupted checkpoints', async () => {
    const options = { workload: 'population', nodes: 3, seconds: 10, faults: ['kill', 'crash-in-checkpoint'] } as const;
    await checkUntil(options, {
      blocksRead: 100,
      blocksDeleted: 100,
      startsFromCheckpoint: 3,
      interruptedCheckpoints: 1,
    });
  });

  it('restores backups while sessions change', async () => {
    const ofRestores = {
      replacingRestores: 2,
      mergingRestores: 1,
      emptyRestores: 1,
      chainRestores: 1,
      loginQuestions: 1,
      loginsEndedInRestores: 1,
    };
    await checkUntil(
      { workload: 'restores', nodes: 1, seconds: 10, faults: ['kill'] },
      { ...ofRestores, incrementalBackups: 1, restoredSessions: 20, logoutsOfMissingSessions: 1, restoredPops: 1 },
    );
  });

  it('drops and refuses the creation of deleted keys, also through a proxy and after an upgrade', async () => {
    await checkUntil(
      { workload: 'policies', nodes: 1, proxies: 1, seconds: 3, faults: ['upgrade'] },
      { droppedWrites: 20, refusedCreations: 5 },
    );
  });

  it('skips unchanged refreshes, also through a proxy', async () => {
    await checkUntil({ workload: 'refreshes', nodes: 3, proxies: 1, seconds: 2, faults: [] }, { skippedWrites: 50 });
  });

  it("keeps the stores' guarantees, and replays their calls exactly", async () => {
    const options = { workload: 'stores', nodes: 1, seconds: 16, faults: ['kill'], faultEveryMs: 5_000 } as const;
    await checkUntil(options, { storeCalls: 2_000, failedStoreCalls: 100 });
    assert.equal((await checkSeed(7, options)).traceHash, (await checkSeed(7, options)).traceHash);
  });

  it('keeps watches, scans and bulk deletions complete while nodes fail', async () => {
    await checkUntil(
      { workload: 'iterators', nodes: 3, proxies: 1, seconds: 2, faults: ['kill'] },
      { watchedEvents: 20, iterations: 5 },
    );
  });

  it('hands the entries of streams to blocked clients through an upgrade', async () => {
    await checkUntil(
      { workload: 'streams', nodes: 3, proxies: 1, seconds: 2, faults: ['upgrade'] },
      { streamDeliveries: 10 },
    );
  });

  it('withholds responses for longer than blocked clients and their pops wait', async () => {
    await checkUntil({ workload: 'queues', nodes: 1, seconds: 30, faults: ['timeout'] }, { outages: 3, unknown: 1 });
  });
});
