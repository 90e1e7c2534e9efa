// Tier: short
import assert from 'node:assert/strict';
import type { SessionMachine } from '@holdfast/sessions';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { CheckpointPace } from '../src/state/checkpoint-pace.ts';

describe('the pace of a checkpoint', () => {
  let clock: ManualClock;
  let dirtyBytes: number;
  let pace: CheckpointPace;

  beforeEach(() => {
    clock = new ManualClock();
    dirtyBytes = 1_000;
    const machine = () => ({ dirtyBytes, memory: { budgetBytes: 1e9, dirtyAccessBytes: 0 } }) as SessionMachine;
    pace = new CheckpointPace({ nodeId: 1, clock, random: () => 0, machine, checkpointBytes: 1_000 });
    pace.onApplied(1, 0);
  });

  it('leaves time for requests on a busy node', async () => {
    let hasRested = false;
    void pace.rest()?.then(() => {
      hasRested = true;
    });
    await clock.pass(3);
    assert.equal(hasRested, false);
    await clock.pass(2);
    assert.equal(hasRested, true);
  });

  it('does not count a rest as time spent writing', async () => {
    const beganAtMs = pace.workMs;
    void pace.rest();
    await clock.pass(4);
    await clock.pass(5);
    assert.equal(pace.workMs - beganAtMs, 5);
  });

  it('is due earlier when disk space is scarce', () => {
    const machine = () => ({ dirtyBytes: 5e6, memory: { budgetBytes: 1e9, dirtyAccessBytes: 0 } }) as SessionMachine;
    const isDueWith = (bytes: number) =>
      new CheckpointPace({ nodeId: 1, clock, random: () => 0, machine, spareDiskBytes: () => bytes }).isDue;
    assert.deepEqual([1e10, 1e8].map(isDueWith), [false, true]);
  });

  it('is unrestricted when changes pile up', () => {
    dirtyBytes = 1_200;
    assert.equal(pace.rest(), undefined);
  });

  it('is unrestricted on an idle node', async () => {
    await clock.pass(1_000);
    assert.equal(pace.rest(), undefined);
  });

  it('rests after a large record for as long as it took, until applying has stopped', async () => {
    const recordBytes = 8 * 1_048_576;
    dirtyBytes = 2_000;
    for (const [sliceMs, restMs] of [
      [2_000, 750],
      [100, 100],
    ] as const) {
      await clock.pass(sliceMs);
      let hasRested = false;
      void pace.rest(recordBytes, true)?.then(() => {
        hasRested = true;
      });
      await clock.pass(restMs - 1);
      assert.equal(hasRested, false);
      await clock.pass(1);
      assert.equal(hasRested, true);
    }
    dirtyBytes = 2_500;
    assert.equal(pace.rest(recordBytes), undefined);
  });

  it('resumes at once for a caller that waits', async () => {
    const rest = pace.rest() ?? assert.fail('it does not rest');
    pace.endRest();
    await rest;
  });

  for (const startsMs of [
    [0, 0, 0],
    [0, 10_000, 20_000],
  ]) {
    it(`keeps apart the checkpoints of nodes that start at ${startsMs.join(', ')} ms, and delays none`, async () => {
      const state = { dirtyBytes: 1, memory: { budgetBytes: 1e9, dirtyAccessBytes: 0 }, conf: { voters: [2, 5, 8] } };
      const beginningsMs: number[] = [];
      for (const [rank, nodeId] of state.conf.voters.entries()) {
        const clock = new ManualClock();
        await clock.pass(startsMs[rank] ?? 0);
        const pace = new CheckpointPace({
          nodeId,
          clock,
          random: () => 0,
          machine: () => state as unknown as SessionMachine,
        });
        while (clock.monotonicMs() < 400_000) {
          const finishedAtMs = clock.monotonicMs();
          while (!pace.isOverdue) await clock.pass(1_000);
          assert.ok(clock.monotonicMs() - finishedAtMs <= 60_000);
          if (clock.monotonicMs() > 60_000) beginningsMs.push(clock.monotonicMs());
          await pace.during(() => clock.pass(9_000 + 1_000 * rank));
        }
      }
      beginningsMs.sort((a, b) => a - b);
      assert.ok(beginningsMs.length >= 15);
      for (const [at, nextMs] of beginningsMs.slice(1).entries()) assert.ok(nextMs - (beginningsMs[at] ?? 0) >= 20_000);
    });
  }

  it('writes read counts at a quarter of the size of other changes', () => {
    const isDue = (dirtyAccessBytes: number): boolean => {
      const memory = { budgetBytes: 0, dirtyAccessBytes };
      const machine = () => ({ dirtyBytes: 2 * 1_048_576, memory }) as SessionMachine;
      return new CheckpointPace({ nodeId: 1, clock: new ManualClock(), random: () => 0, machine }).isDue;
    };
    assert.deepEqual([isDue(0), isDue(2 * 1_048_576)], [false, true]);
  });
});
