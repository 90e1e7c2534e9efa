import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import type { VirtualClusterOptions } from '../../simulation/src/cluster/virtual-cluster.ts';
import { codeOf, dataOf, get, revisionOf, store, TestClient } from './test-client.ts';

describe('leadership handed over', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  async function begin(options: VirtualClusterOptions = {}): Promise<void> {
    cluster = await new ScriptedCluster({ seed: 41, ...options }).grow(3);
    client = new TestClient(cluster);
  }

  it('goes to the node that was named, asked of the leader or of a follower', async () => {
    await begin();
    for (const requested of ['leader', 'follower'] as const) {
      const leader = cluster.needLeader();
      const [transferee, third] = cluster.followers;
      assert.ok(transferee !== undefined && third !== undefined);
      const node = requested === 'leader' ? leader : third;
      assert.equal(await cluster.complete(node.replica.transferLeadership(transferee.nodeId)), 'done');
      await cluster.converge();
      assert.equal(cluster.needLeader(), transferee);
    }
  });

  it('loses no write that came meanwhile, through any node', async () => {
    await begin();
    const leader = cluster.needLeader();
    const [transferee] = cluster.followers;
    assert.ok(transferee !== undefined);
    // The request to campaign comes late: till then the leader takes no proposals.
    cluster.holds = (_from, _to, { type }) => type === 'MsgTimeoutNow';
    const outcome = leader.replica.transferLeadership(transferee.nodeId);
    await cluster.run(10);
    const writes = [1, 2, 3].map((nodeId) => {
      return new TestClient(cluster).beginWrite(cluster.node(nodeId), store(`s${nodeId}`, nodeId));
    });
    await cluster.run(200);
    cluster.release();
    assert.equal(await cluster.complete(outcome), 'done');
    for (const write of writes) revisionOf(await cluster.complete(write));
    for (const nodeId of [1, 2, 3]) {
      assert.equal(await client.read(cluster.node(1), `s${nodeId}`), String(nodeId));
    }
  });

  it('ends in time when the target does not answer, and the leader takes writes again', async () => {
    await begin();
    const leader = cluster.needLeader();
    const [transferee, third] = cluster.followers;
    assert.ok(transferee !== undefined && third !== undefined);
    cluster.isolate(transferee);
    const outcome = leader.replica.transferLeadership(transferee.nodeId, 300);
    const written = new TestClient(cluster).beginWrite(third, store('s', 'kept'), 5_000);
    assert.equal(await cluster.complete(outcome, 310), 'timeout');
    revisionOf(await cluster.complete(client.beginWrite(leader, store('t', 1)), 100));
    revisionOf(await cluster.complete(written));
    assert.equal(cluster.needLeader(), leader);
  });

  it('is refused at once for a node that cannot lead', async () => {
    await begin();
    assert.equal(await cluster.needLeader().replica.transferLeadership(9), 'rejected');
  });
});

describe('lease reads', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 43, leaseReads: true }).grow(3);
    client = new TestClient(cluster);
    // The long promises from before the version switch end, and the first read takes the lease.
    await cluster.run(600);
    await client.read(cluster.needLeader(), 's');
  });

  it('are answered by the leader without asking anybody', async () => {
    const leader = cluster.needLeader();
    await client.store(leader, 's', 'v');
    await cluster.run(300);
    cluster.holds = (from) => from === leader.nodeId;
    assert.equal(dataOf(await cluster.complete(client.beginQuery(leader, get('s')), 5)), 'v');
  });

  it('are answered by a round once the lease is over, and never with less than was acknowledged', async () => {
    const old = cluster.needLeader();
    await client.store(old, 's', 'old');
    await cluster.run(300);
    cluster.isolate(old);
    const leader = await cluster.elect(old);
    await client.store(leader, 's', 'new');
    const read = await client.query(old, get('s'), 1_000);
    assert.equal(codeOf(read), 'NO_QUORUM');
  });

  it('do not trust a lease across a pause of the process', async () => {
    const old = cluster.needLeader();
    await client.store(old, 's', 'old');
    await cluster.run(300);
    old.machine.incarnation?.pause();
    cluster.isolate(old);
    const leader = await cluster.elect(old);
    await client.store(leader, 's', 'new');
    // Its first event is a read, before any of its timers.
    const read = client.beginQuery(old, get('s'), 1_000);
    old.machine.incarnation?.resume();
    assert.equal(codeOf(await cluster.complete(read)), 'NO_QUORUM');
  });

  it('are answered again after years in which the only node was paused', async () => {
    const alone = await new ScriptedCluster({ seed: 43, leaseReads: true }).grow(1);
    const node = alone.needLeader();
    node.machine.incarnation?.pause();
    await alone.run(5 * 365 * 86_400_000);
    node.machine.incarnation?.resume();
    await alone.run(0);
    assert.equal(await new TestClient(alone).read(node, 's'), undefined);
  });

  it('delay the election after a crash of the leader by no more than the promise', async () => {
    const old = cluster.needLeader();
    assert.equal(old.replica.raft.hasLease, true);
    const { followers } = cluster;
    const { term } = old.replica.raft;
    const hasElection = () => followers.some(({ replica }) => replica.raft.term > term);
    old.machine.kill();
    await cluster.run(25);
    assert.equal(hasElection(), false);
    await cluster.run(80);
    assert.equal(hasElection(), true);
  });

  it('do not trust a lease after a suspension that is too short for the monotonic clock to notice', async () => {
    const leader = cluster.needLeader();
    assert.equal(leader.replica.raft.hasLease, true);
    const wake = leader.machine.sleep();
    await cluster.run(100);
    wake();
    assert.equal(leader.replica.raft.hasLease, false);
  });
});

describe('uncommitted data', () => {
  it('is bounded: a leader with more refuses writes with OVERLOADED, and takes them again later', async () => {
    const cluster = new ScriptedCluster({ seed: 47 });
    cluster.node(1).machine.config = { uncommittedBytesMax: 4 * 1_048_576 };
    const client = new TestClient(await cluster.grow(3));
    const leader = cluster.needLeader();
    cluster.holds = (_from, _to, { type }) => type === 'MsgAppResp';
    const writes: Promise<string>[] = [];
    for (let i = 0; i < 4; i += 1) {
      const written = new TestClient(cluster).beginWrite(leader, store(`s${i}`, 'x'.repeat(1_600_000)), 5_000);
      writes.push(written.then(codeOf));
      await cluster.run(10);
    }
    assert.equal(await cluster.complete(writes[3] ?? assert.fail(), 100), 'OVERLOADED');
    cluster.release();
    const outcomes = await cluster.complete(Promise.all(writes));
    assert.deepEqual(outcomes.slice(0, 2), ['ok', 'ok']);
    const later = client.beginWrite(leader, store('t', 'x'.repeat(1_600_000)));
    revisionOf(await cluster.complete(later));
  });
});
