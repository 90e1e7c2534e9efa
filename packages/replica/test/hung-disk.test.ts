import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { revisionOf, store, TestClient } from './test-client.ts';

describe('a disk that hangs', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 11 }).grow(3);
    client = new TestClient(cluster);
  });

  it('costs a leader its leadership, and the cluster no write', async () => {
    const old = cluster.needLeader();
    old.machine.diskHealth.hang();
    const atMs = cluster.nowMs;
    // The others commit it alone; the node itself applies only what is on its own disk.
    const written = client.beginWrite(old, store('s', 'kept'), 20_000);
    const leader = await cluster.elect(old, 4_000);
    assert.ok(cluster.nowMs - atMs >= 2_000, 'not before the disk is taken for hung');
    assert.match(old.log.join(), /the log disk is unresponsive/);
    await client.store(leader, 't', 'new');
    assert.equal(await client.read(leader, 's'), 'kept');
    // It does not come back by itself while its disk hangs.
    await cluster.run(5_000);
    assert.equal(cluster.needLeader(), leader);
    old.machine.diskHealth.unblock();
    revisionOf(await cluster.complete(written, 3_000));
    await cluster.converge();
    await client.store(old, 'u', 'again');
  });

  it('keeps a node from campaigning until it answers', async () => {
    const leader = cluster.needLeader();
    const [slow, other] = cluster.followers;
    assert.ok(slow !== undefined && other !== undefined);
    slow.machine.diskHealth.hang();
    await client.store(leader, 's', 1);
    await cluster.run(3_000);
    const { term } = slow.replica.raft;
    leader.machine.crash();
    await cluster.run(5_000);
    assert.equal(slow.replica.raft.state, 'StateFollower');
    assert.equal(slow.replica.raft.term, term);
    slow.machine.diskHealth.unblock();
    await cluster.until(() => cluster.leader !== undefined, 'the two elect a leader', 3_000);
    await cluster.boot(leader);
    await cluster.converge();
  });
});
