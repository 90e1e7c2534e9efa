import assert from 'node:assert/strict';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { TestClient } from './test-client.ts';

describe("a replica's metrics", () => {
  let cluster: ScriptedCluster;
  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 5 }).grow(3);
  });

  it('include its state, and the phases of writes while it leads', async () => {
    const leader = cluster.needLeader();
    const { writeParts } = leader.internals.environment.meters;
    const before = writeParts.disk.count;
    await new TestClient(cluster).store(leader, 'a', 'value');
    assert.ok(writeParts.disk.count > before);
    await cluster.converge();
    for (const { nodeId, replica } of cluster.live) {
      const gauges = replica.gauges();
      assert.equal(gauges.isLeader, nodeId === leader.nodeId);
      assert.equal(gauges.sessions, 1);
      assert.equal(gauges.appliedIndex, gauges.commitIndex);
      assert.ok(gauges.sessionMemoryBytes > 0 && gauges.sessionMemoryBytes < gauges.sessionMemoryBytesMax);
    }
  });

  it('include elections and leader changes', async () => {
    const former = cluster.needLeader();
    const before = cluster.followers.map(changesOf);
    former.machine.kill();
    await cluster.converge();
    const after = cluster.live.map(changesOf);
    assert.deepEqual(
      after.map(({ leaderChanges }, i) => leaderChanges - (before[i]?.leaderChanges ?? 0)),
      [1, 1],
    );
    assert.ok(after.some(({ elections }, i) => elections > (before[i]?.elections ?? 0)));
  });
});

function changesOf({ internals }: ScriptedNode) {
  const { elections, leaderChanges } = internals.environment.meters;
  return { elections, leaderChanges };
}
