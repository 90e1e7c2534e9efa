/** Replicas whose disks run out of space. */
import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { revisionOf, store, TestClient } from './test-client.ts';

describe('a disk that is nearly full', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  async function start(size: number): Promise<void> {
    cluster = await new ScriptedCluster({ seed: 5 }).grow(size);
    client = new TestClient(cluster);
    for (const id of ['a', 'b']) await client.store(cluster.node(1), id, id);
  }

  function setLow(isLow: boolean, nodes = cluster.live): void {
    for (const { machine } of nodes) machine.diskHealth.isLow = isLow;
  }

  async function refusesStores(): Promise<void> {
    await cluster.run(1_500);
    for (const node of cluster.live) {
      const outcome = await client.write(node, store('c', 'c'));
      assert.equal(outcome.ok ? '' : outcome.failure.code, 'NO_SPACE', `node ${node.nodeId}`);
    }
  }

  async function takesStores(id: string): Promise<void> {
    await cluster.run(1_500);
    for (const node of cluster.live) await client.store(node, id, id);
  }

  it('refuses stores through every node when all lack space, and serves reads, deletions and touches', async () => {
    await start(3);
    setLow(true);
    await refusesStores();
    for (const node of cluster.live) {
      assert.equal(await client.read(node, 'a'), 'a');
    }
    revisionOf(await client.write(cluster.node(2), { type: 'touch', id: 'a', ttlMs: 60_000 }));
    assert.deepEqual(await client.write(cluster.node(3), { type: 'delete', ids: ['b'] }), {
      ok: true,
      answer: { deleted: 1, left: 0 },
    });
    setLow(false);
    await takesStores('d');
    assert.deepEqual(cluster.failures, []);
  });

  it('lets a node with space lead, without refusing a store', async () => {
    await start(3);
    const before = cluster.needLeader();
    setLow(true, [before]);
    for (let i = 0; i < 30; i += 1) {
      for (const node of cluster.live) await client.store(node, `s${i}`, 's');
      await cluster.run(100);
    }
    assert.notEqual(cluster.needLeader(), before);
  });

  it('keeps accepting writes only while a majority has space', async () => {
    await start(3);
    const [one, other] = cluster.followers;
    assert.ok(one !== undefined && other !== undefined);
    setLow(true, [one]);
    await takesStores('d');
    setLow(true, [other]);
    await refusesStores();
    setLow(false, [one]);
    await takesStores('e');
    // The one with space counts only while it runs.
    one.machine.kill();
    await refusesStores();
  });

  it('a store that was applied and is retried on a full disk gets its response', async () => {
    await start(3);
    const identity = client.next();
    const before = await client.write(cluster.node(1), store('c', 'c'), identity);
    revisionOf(before);
    setLow(true);
    await refusesStores();
    for (const node of cluster.live) {
      const again = await client.write(node, store('c', 'c'), identity);
      assert.deepEqual(again, before);
    }
  });

  it('refuses stores when it is the only one', async () => {
    await start(1);
    setLow(true);
    await refusesStores();
    setLow(false);
    await takesStores('d');
  });
});
