// Tier: short
import assert from 'node:assert/strict';
import { decodeBatch, encodeBatch } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { TimeSlices } from '../src/writes/time-slices.ts';
import { increment, newLeader, set } from './sequencer-leader.ts';

describe('time slices', () => {
  it('pause once the requests of a round have filled one, and only beside interactive requests', async () => {
    const clock = new ManualClock();
    let wakes = 0;
    const slices = new TimeSlices(clock, () => wakes++);
    const round = (): boolean[] => {
      slices.beginRound();
      return [3, 3].map((tookMs) => {
        slices.spend(tookMs);
        return slices.isPaused;
      });
    };
    slices.noteInteractive();
    assert.deepEqual(round(), [false, true]);
    await clock.pass(101);
    assert.deepEqual([wakes, round()], [1, [false, false]]);
  });

  it('leave most of the time to interactive requests beside a slow script', async () => {
    const clock = new ManualClock();
    const slices = new TimeSlices(clock, () => {});
    slices.noteInteractive();
    slices.spend(40);
    await clock.pass(99);
    assert.equal(slices.isPaused, true);
    await clock.pass(1);
    assert.equal(slices.isPaused, false);
  });

  it('do not lengthen that pause while other scripts wait', async () => {
    const clock = new ManualClock();
    const slices = new TimeSlices(clock, () => {});
    slices.noteInteractive();
    slices.beginRound(2);
    slices.spend(40);
    await clock.pass(2);
    assert.equal(slices.isPaused, false);
  });
});

describe('the sequencer during a pause', () => {
  /** Each request causes a pause of 100 ms. */
  async function slowLeader(): ReturnType<typeof newLeader> {
    const leader = await newLeader();
    leader.controls.pauseMs = 0;
    leader.controls.finish = (effects) => {
      leader.controls.pauseMs = 100;
      return effects;
    };
    return leader;
  }

  /** A slice was full a moment ago. */
  async function saturatedLeader(): ReturnType<typeof newLeader> {
    const leader = await newLeader();
    leader.controls.pauseMs = 0;
    leader.sequencer.slices.noteInteractive();
    leader.sequencer.slices.spend(10);
    await leader.clock.pass(10);
    return leader;
  }

  it('starts the next slice only after the output of the turn has left', async () => {
    const { propose, flush, clock, log } = await saturatedLeader();
    propose(increment(1), set(2, 1, 'session'));
    assert.deepEqual(flush(), [2]);
    await clock.pass(1);
    assert.equal(log.length, 2);
  });

  it('does not postpone a slice for which all writes were held', async () => {
    const { propose, flush, append, apply } = await saturatedLeader();
    append(set(1, 10, 'n', { user: 'u', userLimit: { sessions: 1, whenFull: 'drop-oldest' } }));
    propose(increment(2), set(3, 1, 'session'));
    assert.deepEqual([flush(), apply(), flush()], [[1], 10, [2, 3]]);
  });

  it('keeps the work of a batch that has begun, and defers the rest', async () => {
    const { propose, flush, apply, controls, log } = await slowLeader();
    const [first, second] = [decodeBatch(increment(1)), decodeBatch(increment(2))];
    propose(encodeBatch(first.header, [...first.commands, ...second.commands], 1), set(3, 1, 'session'));
    assert.deepEqual(flush(), [1, 3]);
    assert.equal(decodeBatch(log[0] ?? assert.fail()).commands.length, 2);
    assert.deepEqual([apply(), controls.executions], [1, 1]);
  });

  it('keeps the place of bulk work that follows a plain request in its batch', async () => {
    const { propose, flush, apply, controls, clock } = await slowLeader();
    controls.pauseMs = undefined;
    const [first, second] = [decodeBatch(increment(1)), decodeBatch(increment(2))];
    propose(encodeBatch(first.header, [...first.commands, ...second.commands], 1), set(3, 1, 'session'));
    assert.deepEqual([flush(), apply()], [[3], 0]);
    controls.finish = (effects) => effects;
    controls.pauseMs = 0;
    await clock.pass(100);
    assert.deepEqual([flush(), apply()], [[1], 2]);
  });

  it('holds no write for a batch that conflicts again only because it has yielded', async () => {
    const { propose, flush, apply, controls, clock } = await slowLeader();
    const { finish } = controls;
    controls.finish = (effects) => effects;
    propose(set(1, 10), increment(2), increment(3));
    assert.deepEqual([flush(), apply()], [[1], 10]);
    controls.finish = finish;
    assert.deepEqual(flush(), [2]);
    controls.pauseMs = 0;
    await clock.pass(100);
    propose(set(4, 1, 'session'));
    assert.deepEqual([flush(), apply()], [[2, 4], 11]);
    controls.pauseMs = 0;
    assert.deepEqual([flush(), apply()], [[3], 12]);
  });
});
