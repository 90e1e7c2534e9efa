// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { ClusterClock } from '../src/time/cluster-clock.ts';

const year = 365 * 86_400_000;

/** Monotonic and wall time, each set as wanted. */
class TwoClocks {
  monotonic = 0;
  wall: number;
  constructor(wall = 1_000_000) {
    this.wall = wall;
  }
  monotonicMs = () => this.monotonic;
  wallMs = () => this.wall;
  after = () => assert.fail('nothing waits here');
  pass(durationMs: number) {
    this.monotonic += durationMs;
    this.wall += durationMs;
  }
}

/** Node 1, by default at a version without a wall offset. */
function started(clocks: TwoClocks, lastLogTimeMs: number, voters = [1], wallOffsetMs?: number): ClusterClock {
  const steps = { stoppedAtMs: lastLogTimeMs, wallOffsetMs: () => wallOffsetMs, uncorrectedMs: () => 0 };
  return new ClusterClock(clocks, lastLogTimeMs, { nodeId: 1, voters: () => voters, steps });
}

function leading(clocks: TwoClocks, lastLogTimeMs = 0, voters = [1], wallOffsetMs?: number): ClusterClock {
  const clock = started(clocks, lastLogTimeMs, voters, wallOffsetMs);
  clock.lead(1);
  return clock;
}

describe('the cluster clock', () => {
  it('begins with the wall clock in a new cluster', () => {
    assert.equal(leading(new TwoClocks()).nowMs(), 1_000_000);
  });

  it('takes the time of running peers after a start, from the frame that was least late, and reports no downtime', () => {
    const clocks = new TwoClocks(1_000_000);
    const clock = started(clocks, 900_000, [1, 2, 3], 0);
    for (const logTimeMs of [945_000, 950_000, 947_000]) clock.observePeer(logTimeMs, 1);
    clock.lead(1);
    clock.observePeer(990_000, 1);
    for (const peer of [2, 3]) clock.observePeerWall(peer, 1_000_000);
    assert.deepEqual([clock.nowMs(), clock.takeStart()], [950_000, undefined]);
  });

  it('prefers its own log, and then a new leader, to a running peer', () => {
    const clock = started(new TwoClocks(1_000_000), 900_000, [1, 2, 3], 0);
    clock.observePeer(800_000, 1);
    assert.equal(clock.nowMs(), 900_000);
    clock.observePeer(920_000, 1);
    clock.observeLeader(910_000, 2);
    assert.equal(clock.nowMs(), 910_000);
  });

  it('catches up with a peer after a freeze, but not with one of an earlier term, nor past its own wall clock', () => {
    const clocks = new TwoClocks(1_000_000);
    const clock = started(clocks, 0, [1, 2, 3], 0);
    clock.observeLeader(1_000_000, 2);
    clocks.pass(600_000);
    for (const logTimeMs of [1_000_100, 1_000_200]) clock.observeLeader(logTimeMs, 2);
    clock.observePeer(1_600_000, 1);
    assert.ok(clock.nowMs() < 1_600_000);
    clock.observePeer(1_600_000 + year, 2);
    assert.equal(clock.nowMs(), 1_600_000);
  });

  it('never falls below the last log time, and advances from it although the wall clock is behind', () => {
    const clocks = new TwoClocks(1_000_000);
    const clock = leading(clocks, 5_000_000);
    assert.equal(clock.nowMs(), 5_000_000);
    clocks.pass(1_000);
    assert.equal(clock.nowMs(), 5_000_900);
  });

  it('advances from an entry that is applied after the start, though the wall clock is behind', () => {
    const clocks = new TwoClocks(1_000_000);
    const clock = leading(clocks);
    clock.observeEntry(9_000_000);
    assert.equal(clock.nowMs(), 9_000_000);
    clocks.pass(1_000);
    // It must not stand still until the wall clock has caught up.
    assert.equal(clock.nowMs(), 9_000_900);
  });

  it('does not follow jumps of the wall clock, only runs up to 10 % faster or slower', () => {
    for (const [jumpMs, expectedMs] of [
      [year, 1_100],
      [-year, 900],
      [0, 1_000],
      [50, 1_050],
    ] as const) {
      const clocks = new TwoClocks();
      const clock = leading(clocks);
      clocks.wall += jumpMs;
      clocks.pass(1_000);
      assert.equal(clock.nowMs(), 1_000_000 + expectedMs, `after a jump of ${jumpMs} ms`);
    }
  });

  it('is pulled toward the median of the wall clocks', () => {
    const clocks = new TwoClocks();
    const clock = leading(clocks, 0, [1, 2, 3]);
    clock.observePeerWall(2, clocks.wall + 60_000);
    clock.observePeerWall(3, clocks.wall + 60_000);
    clocks.pass(1_000);
    assert.equal(clock.nowMs(), 1_001_100);
  });

  it('forgets the wall clock of a peer that is gone or was not heard for 10 s', () => {
    const clocks = new TwoClocks();
    const clock = leading(clocks, 0, [1, 2, 3]);
    for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, clocks.wall + year);
    clock.forgetPeer(2);
    clock.forgetPeer(3);
    clocks.pass(1_000);
    assert.equal(clock.nowMs(), 1_001_000);
    for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, clocks.wall + year);
    clocks.pass(10_001);
    assert.equal(clock.nowMs(), 1_011_001);
  });

  it('is not set back by delayed frames from peers', () => {
    const clocks = new TwoClocks();
    const clock = leading(clocks, 0, [1, 2, 3]);
    for (let i = 0; i < 100; i += 1) {
      const lateMs = i % 10 === 0 ? 1 : 2_000;
      for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, clocks.wall - lateMs);
      clocks.pass(300);
      clock.nowMs();
    }
    assert.ok(Math.abs(clock.nowMs() - clocks.wall) <= 1, `${clock.nowMs() - clocks.wall} ms off`);
  });

  it('advances through a pause or suspend, whatever the frames that queued meanwhile say', () => {
    const clocks = new TwoClocks();
    const clock = leading(clocks, 0, [1, 2, 3]);
    const heldMs = clocks.wall;
    clocks.pass(8 * 3_600_000);
    for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, heldMs);
    assert.equal(clock.nowMs(), clocks.wall - 1_000);
    for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, clocks.wall);
    clocks.pass(10_000);
    assert.equal(clock.nowMs(), clocks.wall);
  });

  it('follows the wall clock of a peer that was set back, within 10 s plus the time to slew at 10%', () => {
    const clocks = new TwoClocks();
    const clock = leading(clocks, 0, [1, 2, 3]);
    for (let i = 0; i < 120; i += 1) {
      for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, clocks.wall - (i < 10 ? 0 : 500));
      clocks.pass(150);
      clock.nowMs();
    }
    assert.ok(Math.abs(clock.nowMs() - (clocks.wall - 500)) <= 1, `${clock.nowMs() - clocks.wall} ms off`);
  });

  it('is not moved by one of three voters, whether or not the third is heard, nor by learners', () => {
    const clocks = new TwoClocks();
    const clock = leading(clocks, 0, [1, 2, 3], 0);
    for (const nodeId of [2, 4, 5]) clock.observePeerWall(nodeId, clocks.wall - year);
    clocks.pass(1_000);
    assert.deepEqual([clock.nowMs(), clock.steppedWallOffsetMs()], [1_001_000, undefined]);
  });

  it('asks for a wall offset instead of following a step', () => {
    const clocks = new TwoClocks();
    const clock = leading(clocks, 0, [1, 2, 3], 0);
    for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, clocks.wall + nodeId * 60_000);
    clocks.pass(1_000);
    assert.deepEqual([clock.nowMs(), clock.steppedWallOffsetMs()], [1_001_000, 120_000]);
  });

  it('follows the leader', () => {
    const clocks = new TwoClocks();
    const clock = started(clocks, 0);
    clock.observeLeader(7_000_000, 1);
    assert.equal(clock.nowMs(), 7_000_000);
    clock.observeLeader(6_990_000, 1);
    assert.equal(clock.nowMs(), 7_000_000, 'does not go back');
  });

  it('is not set back by frames that were held up on their way, as after a pause of this node', () => {
    const clocks = new TwoClocks();
    const clock = started(clocks, 0);
    clock.observeLeader(7_000_000, 1);
    clocks.pass(5_000);
    // The last words of a leader that has died meanwhile.
    clock.observeLeader(7_000_100, 1);
    clock.observeLeader(7_000_200, 1);
    clock.lead(1);
    assert.equal(clock.nowMs(), 7_004_500, 'at most 10 % of the time that has passed');
    clock.observeLeader(7_004_500, 1);
    clocks.pass(60_000);
    clock.observeLeader(7_004_600, 1);
    clock.lead(1);
    assert.equal(clock.nowMs(), 7_004_500 + 54_000, 'however long that pause was');
  });

  it('leaves a leader whose time no entry has carried for one that is far behind that', () => {
    const clocks = new TwoClocks();
    const clock = started(clocks, 0);
    clock.observeLeader(7_000_000, 1);
    clock.observeEntry(7_000_000);
    clock.observeLeader(7_000_000 + 3_600_000, 1);
    assert.equal(clock.nowMs(), 10_600_000);
    clocks.pass(100);
    clock.observeLeader(7_000_100, 1);
    assert.equal(clock.nowMs(), 7_000_100);
    clock.observeEntry(10_600_000);
    clock.observeLeader(7_000_200, 1);
    clocks.pass(100);
    assert.equal(clock.nowMs(), 10_600_100, 'never behind an entry');
  });

  it('slews back by up to 10% if it is ahead of the leader', () => {
    const clocks = new TwoClocks();
    const clock = started(clocks, 0);
    clock.observeLeader(7_000_000, 1);
    for (let i = 1; i <= 100; i += 1) {
      clocks.pass(105);
      clock.observeLeader(7_000_000 + i * 100, 1);
    }
    clocks.pass(100);
    assert.equal(clock.nowMs(), 7_010_100);
  });

  it("measures the whole cluster's downtime by the wall clocks", () => {
    const clocks = new TwoClocks(1_000_000 + 3_600_000);
    const clock = started(clocks, 1_000_000);
    clock.observePeerWall(2, clocks.wall);
    clock.lead(1);
    assert.equal(clock.nowMs(), 4_600_000);
  });

  it('does not take a wall clock that is a year ahead for the time when it becomes the first leader', () => {
    const clocks = new TwoClocks(1_000_000 + year);
    const clock = started(clocks, 1_000_000, [1, 2, 3]);
    clock.nowMs();
    clocks.pass(500);
    clock.observePeerWall(2, 1_000_500);
    // The voter may be gone before the candidate's own vote is durable.
    clock.forgetPeer(2);
    clock.lead(1);
    assert.equal(clock.nowMs(), 1_000_500);
  });

  it('starts without the clocks of peers that have gone, if a quorum is left', () => {
    const clocks = new TwoClocks(1_000_000 + year);
    const clock = started(clocks, 900_000, [1, 2, 3, 4, 5]);
    for (const nodeId of [4, 5]) clock.observePeerWall(nodeId, clocks.wall);
    for (const nodeId of [4, 5]) clock.forgetPeer(nodeId);
    for (const nodeId of [2, 3]) clock.observePeerWall(nodeId, 1_000_000);
    clock.lead(1);
    assert.equal(clock.nowMs(), 1_000_000);
  });

  it('waits for another clock only while two disagree and a voter is missing, and for at most 5 s', () => {
    const awaits = (voters: number[], aheadMs: number, waitedMs = 0): boolean => {
      const clocks = new TwoClocks();
      const clock = started(clocks, 900_000, voters);
      clock.observePeerWall(2, clocks.wall + aheadMs);
      clock.awaitsClocks();
      clocks.pass(waitedMs);
      return clock.awaitsClocks();
    };
    assert.equal(awaits([1, 2, 3], 3_000, 4_900), true);
    assert.deepEqual(
      [awaits([1, 2, 3], 3_000, 5_000), awaits([1, 2, 3], 900), awaits([1, 2], 3_000)],
      [false, false, false],
    );
  });

  describe('after all nodes were down for 5 s, with one wrong wall clock of three', () => {
    const stoppedAtMs = 9_000_000;
    const nowMs = stoppedAtMs + 5_000;

    for (const isOwnWrong of [true, false]) {
      const whose = isOwnWrong ? 'its own' : "a peer's";
      /** A leader that has heard the wrong clock and one right clock. */
      const restart = (errorMs: number, lastLogTimeMs: number) => {
        const clocks = new TwoClocks(isOwnWrong ? nowMs + errorMs : nowMs);
        const steps = { stoppedAtMs, wallOffsetMs: () => undefined, uncorrectedMs: () => 0 };
        const clock = new ClusterClock(clocks, lastLogTimeMs, { nodeId: 1, voters: () => [1, 2, 3], steps });
        clock.observePeerWall(2, isOwnWrong ? nowMs : nowMs + errorMs);
        clock.lead(1);
        return { clocks, clock };
      };

      it(`ignores ${whose} clock if it is behind the last log time`, () => {
        assert.equal(restart(-3_600_000, stoppedAtMs).clock.nowMs(), nowMs);
      });

      it(`ignores ${whose} clock if it is behind an entry that is not yet applied`, () => {
        assert.equal(restart(-3_600_000, 0).clock.nowMs(), nowMs);
      });

      it(`only slews when the third clock outvotes ${whose} slow one after the start`, () => {
        const { clocks, clock } = restart(-4_000, stoppedAtMs);
        clock.observePeerWall(3, nowMs);
        assert.equal(clock.nowMs(), nowMs - 4_000);
        clocks.pass(1_000);
        assert.equal(clock.nowMs(), nowMs - 2_900);
      });

      it(`never steps to ${whose} fast one, even when the right one is silent or late`, () => {
        const { clocks, clock } = restart(year, stoppedAtMs);
        clocks.pass(20_000);
        clock.observeEntry(clock.nowMs());
        // A frame that has waited for the end of a pause.
        clock.observePeerWall(2, clocks.wall + (isOwnWrong ? -year : year) - 15_000);
        clock.observeEntry(clock.nowMs());
        assert.ok(clock.nowMs() <= nowMs + 21_000);
      });
    }
  });

  describe('when it starts with clocks that were corrected by an hour', () => {
    const hourMs = 3_600_000;
    const steps = { stoppedAtMs: 9_000_000, wallOffsetMs: () => -hourMs, uncorrectedMs: () => hourMs };
    let clocks: TwoClocks;
    let clock: ClusterClock;

    beforeEach(() => {
      clocks = new TwoClocks(9_005_000);
      clock = new ClusterClock(clocks, 1_000, { nodeId: 1, voters: () => [1, 2, 3], steps });
    });

    it('counts only the rest as downtime, also if the third clock decides late', () => {
      clock.observePeerWall(2, clocks.wall + year);
      clock.lead(1);
      assert.deepEqual(clock.takeStart(), {
        stoppedAtMs: 9_000_000,
        startedAtMs: 9_005_000,
        correctionMs: hourMs,
        undecidedMs: year,
      });
      clock.observePeerWall(3, clocks.wall);
      assert.deepEqual([clock.nowMs(), clock.takeStart()], [9_005_000, undefined]);
    });

    it('reports no start whose time a later leader has replaced', () => {
      clocks.wall += year;
      clock.lead(1);
      clock.observeLeader(9_005_000, 2);
      assert.equal(clock.takeStart(), undefined);
    });

    it('does not prefer a fast clock to one that has not been corrected', () => {
      clocks.wall -= hourMs;
      clock.observePeerWall(2, clocks.wall + year);
      clock.lead(1);
      assert.equal(clock.nowMs(), 9_000_000);
    });
  });

  it('takes over nothing of the start once it has a leader', () => {
    const clocks = new TwoClocks(1_000_000 + year);
    const clock = started(clocks, 1_000_000);
    clock.nowMs();
    clock.observeLeader(1_000_010, 1);
    assert.equal(clock.nowMs(), 1_000_010);
    clock.lead(1);
    assert.equal(clock.nowMs(), 1_000_010);
  });

  it('never goes back and never runs more than 10 % off, whatever happens', () => {
    const event = fc.record({
      elapsedMs: fc.integer({ min: 0, max: 5_000 }),
      jumpMs: fc.integer({ min: -1e9, max: 1e9 }),
      peerMs: fc.integer({ min: -1e9, max: 1e9 }),
    });
    fc.assert(
      fc.property(fc.array(event, { maxLength: 40 }), (events) => {
        const clocks = new TwoClocks(1e12);
        const clock = leading(clocks);
        const startMs = clock.nowMs();
        let beforeMs = startMs;
        for (const { elapsedMs, jumpMs, peerMs } of events) {
          clocks.pass(elapsedMs);
          clocks.wall += jumpMs;
          clock.observePeerWall(2, clocks.wall + peerMs);
          const nowMs = clock.nowMs();
          assert.ok(nowMs >= beforeMs);
          assert.ok(nowMs <= beforeMs + elapsedMs * 1.1 + 1);
          beforeMs = nowMs;
        }
        assert.ok(beforeMs - startMs >= clocks.monotonic * 0.9 - 1);
      }),
      { numRuns: 200 },
    );
  });
});
