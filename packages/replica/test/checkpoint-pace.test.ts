import assert from 'node:assert/strict';
import type { SessionMachine } from '@holdfast/sessions';
import { CheckpointPace } from '../src/state/checkpoint-pace.ts';
import { ManualClock } from './manual-clock.ts';

describe('the pace of a checkpoint', () => {
  let clock: ManualClock;
  let dirtyBytes: number;
  let pace: CheckpointPace;

  beforeEach(() => {
    clock = new ManualClock();
    dirtyBytes = 1_000;
    const machine = () => ({ dirtyBytes, memory: { budgetBytes: 1e9, dirtyAccessBytes: 0 } }) as SessionMachine;
    pace = new CheckpointPace({ clock, random: () => 0, machine, checkpointBytes: 1_000 });
    pace.onApplied(1, 0);
  });

  it('leaves time for requests on a busy node', async () => {
    let hasRested = false;
    void pace.rest()?.then(() => {
      hasRested = true;
    });
    await clock.pass(30);
    assert.equal(hasRested, false);
    await clock.pass(20);
    assert.equal(hasRested, true);
  });

  it('does not count a rest as time spent writing', async () => {
    const beganAtMs = pace.workMs;
    void pace.rest();
    await clock.pass(40);
    await clock.pass(5);
    assert.equal(pace.workMs - beganAtMs, 5);
  });

  it('is unrestricted when changes pile up', () => {
    dirtyBytes = 1_200;
    assert.equal(pace.rest(), undefined);
  });

  it('is unrestricted on an idle node', async () => {
    await clock.pass(1_000);
    assert.equal(pace.rest(), undefined);
  });

  it('resumes at once for a caller that waits', async () => {
    const rest = pace.rest() ?? assert.fail('it does not rest');
    pace.endRest();
    await rest;
  });

  it('writes read counts at a quarter of the size of other changes', () => {
    const isDue = (dirtyAccessBytes: number): boolean => {
      const memory = { budgetBytes: 0, dirtyAccessBytes };
      const machine = () => ({ dirtyBytes: 2 * 1_048_576, memory }) as SessionMachine;
      return new CheckpointPace({ clock: new ManualClock(), random: () => 0, machine }).isDue;
    };
    assert.deepEqual([isDue(0), isDue(2 * 1_048_576)], [false, true]);
  });
});
