import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { addCounts, newCounts } from '../src/world/counts.ts';
import { checkSeed, checkUntil } from './run-seeds.ts';

/** More with `HOLDFAST_SEEDS=7,8,9`. */
const SEEDS = process.env.HOLDFAST_SEEDS?.split(',').map(Number) ?? Array.from({ length: 20 }, (_, i) => i + 1);
const SEEDS_PER_TEST = 10;
const SMALL = { nodes: 3, seconds: 5, workload: 'sessions' } as const;
const SMALL_FLAGS = Object.entries(SMALL).flatMap(([name, value]) => [`--${name}`, String(value)]);
const main = fileURLToPath(new URL('../src/main.ts', import.meta.url));

async function traceHashInAnotherProcess(seed: number): Promise<string | undefined> {
  const args = [...process.execArgv, main, '--seed', String(seed), ...SMALL_FLAGS];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return /trace hash (\w+)/.exec(stdout)?.[1];
}

describe('a simulated cluster under all faults', function () {
  this.timeout(180_000);
  const ofDefaultSeeds = newCounts();

  for (let at = 0; at < SEEDS.length; at += SEEDS_PER_TEST) {
    const seeds = SEEDS.slice(at, at + SEEDS_PER_TEST);
    it(`keeps every invariant and recovers (seeds ${seeds[0]} to ${seeds.at(-1)})`, async () => {
      for (const seed of seeds) addCounts(ofDefaultSeeds, (await checkSeed(seed)).counts);
    });
  }

  it('runs the same way again from the same seed, in this process and in another', async () => {
    const first = await checkSeed(14, SMALL);
    const second = await checkSeed(14, SMALL);
    assert.equal(second.traceHash, first.traceHash);
    assert.deepEqual(second.counts, first.counts);
    assert.equal(await traceHashInAnotherProcess(14), first.traceHash);
    assert.notEqual((await checkSeed(15, SMALL)).traceHash, first.traceHash);
  });

  it('refuses writes while too few disks have room, and takes them again', async () => {
    await checkUntil({ faults: ['disk-full'], workload: 'sessions', nodes: 1, seconds: 20 }, { noSpace: 1 });
  });

  it('reaches every step of the memory budget, and recovers', async () => {
    const thresholds = ['frontend.clientBytesMin', 'frontend.memoryCheckBytes'];
    await checkUntil(
      { faults: ['memory-pressure'], thresholds, workload: 'strings', nodes: 3, seconds: 20 },
      { cacheShrinks: 1, clientsDisconnectedForMemory: 1, noSpace: 1 },
    );
  });

  it('crashes nodes, sends states, changes members and loses answers in its runs', async () => {
    await checkUntil(
      { workload: 'sessions', seconds: 10 },
      {
        crashes: 4,
        statesSent: 1,
        membershipChanges: 1,
        acknowledged: 20,
        reads: 20,
        unknown: 1,
        swept: 12,
        stalls: 1,
        concurrentRemovals: 2,
      },
      ofDefaultSeeds,
    );
  });

  it('bootstraps and joins through crashes, lost responses and a wiped disk', async () => {
    await checkUntil(
      { workload: 'sessions', nodes: 3, seconds: 1, faults: ['bootstrap'] },
      { bootstraps: 6, joins: 4, crashesBeforeJoining: 4, joinResets: 1, wipesInBootstrap: 1, replacements: 1 },
    );
  });

  it('replaces lost disks, rebuilds engines and resumes snapshot transfers', async () => {
    await checkUntil(
      { workload: 'sessions', nodes: 3, seconds: 10, faults: ['wipe', 'engine-damage', 'stream-reset'] },
      { lostLogs: 1, selfReplacements: 1, engineRepairs: 1, lostStates: 1, resumedSnapshots: 1 },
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

  it('checks a history of thousands of operations from clients that come and go', async () => {
    const { counts } = await checkSeed(1, { workload: 'crowd', nodes: 3, seconds: 3, faults: [], thresholds: [] });
    assert.ok(counts.acknowledged + counts.reads > 1_000 && counts.clients > 100, JSON.stringify(counts));
  });

  it('refuses some boundary inputs until the upgrade, and matches the model across it', async () => {
    const options = { workload: 'boundaries', nodes: 3, seconds: 5, faults: ['upgrade'], inputBytes: 3_000 } as const;
    await checkUntil(options, { refusedBeforeUpgrade: 1, boundaryWrites: 50 });
  });

  it('restores backups while sessions change', async () => {
    await checkUntil(
      { workload: 'restores', nodes: 3, seconds: 10 },
      { replacingRestores: 2, mergingRestores: 1, emptyRestores: 1 },
    );
  });
});
