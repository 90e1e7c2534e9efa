import assert from 'node:assert/strict';
import { NONE } from '@holdfast/raft';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { MajorityWatch } from '../src/membership/majority-watch.ts';

describe('a node without a majority', () => {
  it('logs the missing members once, and the return of the majority once', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    const third = cluster.node(3);
    const told = () => third.log.filter((line) => line.startsWith('quorum'));
    for (const number of [1, 2]) cluster.node(number).machine.kill();
    await cluster.run(10_000);
    assert.equal(told().length, 1, third.log.join('\n'));
    assert.match(told()[0] ?? '', /quorum lost.* refused.* unreachable: m1 \(10.0.0.1:7400\), m2 \(10.0.0.2:7400\)/);
    await cluster.join(cluster.node(1));
    await cluster.run(5_000);
    assert.equal(told().length, 2, third.log.join('\n'));
    assert.match(told()[1] ?? '', /quorum restored after 1\d s; the leader is m[13]/);
  });

  it('calls a long election an election, and points to a recovery only without a connected majority', async () => {
    const cluster = await new ScriptedCluster({ tickMs: 400 }).grow(3);
    await cluster.run(3_000);
    const third = cluster.node(3);
    cluster.holds = () => true;
    cluster.node(1).machine.kill();
    await cluster.until(() => third.replica.raft.lead === 0);
    await cluster.run(8_000);
    assert.equal(third.internals.observation.readiness.health, 'no_quorum');
    assert.match(third.log.join('\n'), /an election is in progress/);
    assert.doesNotMatch(third.log.join('\n'), /quorum lost/);
    await cluster.run(10_000);
    assert.match(third.log.join('\n'), /quorum lost.* no leader has been elected yet; unreachable: m1/);
    assert.doesNotMatch(third.log.join('\n'), /recover/);
  });

  it('reports nothing if it loses its leader while it stops', async () => {
    const clock = new ManualClock();
    const raft = { lead: 2, commitIndex: 1 };
    const told: string[] = [];
    const watch = new MajorityWatch({
      electionTimeoutMs: 500,
      clock,
      log: (_level, message) => told.push(message),
      clusterEvents: { record: (_level, _kind, text) => void told.push(text) },
      selfNodeId: 1,
      raft,
      appliedIndex: () => 1,
      voters: () => [1, 2, 3],
      directory: { get: () => undefined },
      isPeerConnected: () => false,
      otherClusterAt: () => undefined,
    });
    watch.serve();
    watch.close();
    raft.lead = NONE;
    watch.leaderChanged();
    await clock.pass(60_000);
    assert.deepEqual(told, []);
  });
});
