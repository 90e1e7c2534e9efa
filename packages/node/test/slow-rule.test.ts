import assert from 'node:assert/strict';
import { HandOverLimit } from '../src/slowness/hand-over-limit.ts';
import { RecentWaits } from '../src/slowness/recent-waits.ts';
import { type OwnWaits, slownessOf } from '../src/slowness/slow-rule.ts';

/** A peer's fsync latency, its delay to node 1, and its delay to all others. Undefined: it reports nothing. */
type Peer = readonly [diskMs: number, toFirstMs: number, toOthersMs: number] | undefined;

const healthy: Peer = [1, 0, 0];
const waiting: Peer = [1, 50, 0];
const slowDisk: Peer = [200, 0, 0];

/** Judges node 1. */
function causeOf(own: Partial<OwnWaits>, ...peers: readonly Peer[]): string | undefined {
  const voters = [1, ...peers.map((_, at) => at + 2)];
  const self = { nodeId: 1, diskMs: 1, lagMs: 0, busyLagMs: 0, wasSlow: false, ...own };
  return slownessOf(self, voters, (id) => {
    const peer = peers[id - 2];
    return (
      peer && { diskMs: peer[0], delays: voters.map((nodeId) => ({ nodeId, delayMs: peer[nodeId === 1 ? 1 : 2] })) }
    );
  })?.cause;
}

describe('the rule for a slow node', () => {
  it('names the cause', () => {
    assert.equal(causeOf({}, healthy, healthy), undefined);
    assert.equal(causeOf({ diskMs: 50 }, healthy, healthy), 'disk');
    assert.equal(causeOf({ diskMs: 300, lagMs: 10 }, waiting, waiting), 'disk');
    assert.equal(causeOf({ diskMs: 60, lagMs: 45 }, waiting, waiting), 'cpu');
    assert.equal(causeOf({}, waiting, waiting), 'network');
    assert.equal(causeOf({}, waiting, [1, 12, 0]), 'network');
  });

  it('needs a wait that is long, and four times that of the others, or half of that to remain slow', () => {
    assert.equal(causeOf({ diskMs: 15 }, healthy, healthy), undefined);
    assert.equal(causeOf({ diskMs: 15, wasSlow: true }, healthy, healthy), 'disk');
    assert.equal(causeOf({ diskMs: 700 }, slowDisk, slowDisk), undefined);
    assert.equal(causeOf({ diskMs: 800 }, slowDisk, slowDisk), 'disk');
  });

  it('needs a faster majority without the node', () => {
    const own = { diskMs: 200 };
    assert.equal(causeOf(own), undefined);
    assert.equal(causeOf(own, healthy), undefined);
    assert.equal(causeOf(own, healthy, undefined), undefined);
    assert.equal(causeOf(own, healthy, slowDisk), undefined);
    assert.equal(causeOf(own, healthy, healthy, healthy, slowDisk), 'disk');
    assert.equal(causeOf(own, healthy, healthy, undefined, slowDisk), undefined);
  });

  it('blames no node for one bad path, or for the whole network', () => {
    assert.equal(causeOf({}, waiting, healthy), undefined);
    assert.equal(causeOf({}, [1, 50, 40], [1, 50, 40]), undefined);
  });

  it('excuses the lag of a busy node, but not its disk or its network', () => {
    assert.equal(causeOf({ lagMs: 20, busyLagMs: 20 }, waiting, waiting), undefined);
    assert.equal(causeOf({ lagMs: 20, busyLagMs: 20, diskMs: 50 }, waiting, waiting), 'disk');
    assert.equal(causeOf({ lagMs: 2, busyLagMs: 2 }, waiting, waiting), 'network');
  });

  it('does not blame the disk if a busy node only notices late that an fsync has ended', () => {
    assert.equal(causeOf({ lagMs: 54, busyLagMs: 54, diskMs: 32 }, waiting, waiting), undefined);
  });

  it('counts a freeze once, and rare waits however far apart they are', () => {
    const waits = new RecentWaits();
    const medians = [9_000, 300, 300].map((waitMs) => {
      waits.add(waitMs);
      for (let second = 0; second < 9; second += 1) waits.endSecond();
      return waits.medianMs;
    });
    assert.deepEqual(medians, [0, 0, 300]);
  });

  it('allows three hand-overs in five minutes, whichever members make them', () => {
    let timesMs: readonly number[] = [];
    const allowed = [0, 1, 10, 20, 30, 299, 305, 309, 315].filter((second) => {
      const limit = new HandOverLimit();
      limit.merge(timesMs);
      limit.merge(timesMs);
      const isAllowed = limit.take(1_000 * second);
      timesMs = limit.timesMs;
      return isAllowed;
    });
    assert.deepEqual(allowed, [0, 10, 20, 305, 315]);
  });
});
