// Tier: short
import assert from 'node:assert/strict';
import { LeaderSilence } from '../src/members/leader-silence.ts';

describe("a follower's watch on its leader", () => {
  let silence: LeaderSilence;

  beforeEach(() => {
    silence = new LeaderSilence();
  });

  /** The ticks, counted from 1, at which a silence of this length is reported. */
  function alarms(ticks: number, term = 1): number[] {
    silence.onHeard(1);
    return Array.from({ length: ticks }, (_, at) => at + 1).filter(() => silence.tick(term));
  }

  it('reports a silence once, after a whole election timeout', () => {
    assert.deepEqual([alarms(7), alarms(40), alarms(40)], [[], [11], [11]]);
  });

  it('waits longer for half a minute after the leader was almost too slow', () => {
    assert.deepEqual([alarms(8), alarms(40)], [[], [15]]);
    for (let heartbeat = 0; heartbeat < 300; heartbeat += 1) alarms(2);
    assert.deepEqual(alarms(40), [11]);
  });

  it('leaves an election that has begun alone', () => {
    assert.deepEqual(alarms(40, 2), []);
  });
});
