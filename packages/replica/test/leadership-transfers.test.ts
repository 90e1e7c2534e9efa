// Tier: short
import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { LeadershipTransfers } from '../src/members/leadership-transfers.ts';

describe('leadership transfers (Raft thesis §3.10)', () => {
  const conf = { voters: [1, 2, 3], votersOutgoing: [], learners: [4], learnersNext: [], autoLeave: false };

  function start(lead = 1) {
    const clock = new ManualClock();
    const requested: number[] = [];
    const raft = {
      id: 1,
      lead,
      get isLeader() {
        return this.lead === 1;
      },
    };
    const transfers = new LeadershipTransfers({
      clock,
      raft,
      electionTimeoutMs: 500,
      conf: () => conf,
      transferLeader: (to) => requested.push(to),
    });
    function leads(id: number): void {
      raft.lead = id;
      transfers.onLeader(id);
    }
    return { transfers, clock, requested, leads };
  }

  it('are done when the target leads', async () => {
    const { transfers, clock, requested, leads } = start();
    const outcome = transfers.transfer(2);
    assert.deepEqual(requested, [2]);
    leads(0);
    leads(2);
    assert.equal(await outcome, 'done');
    assert.equal(clock.pending, 0);
  });

  it('complete at once if the target already leads', async () => {
    const { transfers, requested } = start(2);
    assert.equal(await transfers.transfer(2), 'done');
    assert.deepEqual(requested, []);
  });

  it('are rejected without a leader, and for a target that no majority could elect', async () => {
    const { requested, transfers } = start();
    assert.equal(await transfers.transfer(4), 'rejected');
    assert.equal(await transfers.transfer(9), 'rejected');
    assert.equal(await start(0).transfers.transfer(2), 'rejected');
    assert.deepEqual(requested, []);
  });

  it('are rejected when another node becomes the leader, and when this node stops', async () => {
    const { transfers, leads } = start();
    const outcome = transfers.transfer(2);
    leads(1);
    leads(3);
    assert.equal(await outcome, 'rejected');
    const other = transfers.transfer(2);
    transfers.stop();
    assert.equal(await other, 'rejected');
  });

  it('are aborted after a second or the given timeout, and the leader resumes at once', async () => {
    const { transfers, clock, requested } = start();
    const slow = transfers.transfer(2);
    const quick = transfers.transfer(3, 200);
    await clock.pass(200);
    assert.equal(await quick, 'timeout');
    assert.deepEqual(requested, [2, 3, 1]);
    await clock.pass(800);
    assert.equal(await slow, 'timeout');
  });
});
