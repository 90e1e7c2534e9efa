import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { TestClient } from './test-client.ts';

describe('a member whose disk was rolled back', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 31 }).grow(3);
    client = new TestClient(cluster);
  });

  /** The nodes that stopped of their own accord since, and with which error. */
  function stopped(): string[] {
    return cluster.failures.splice(0).map(({ nodeId, error }) => {
      return `${nodeId} ${error instanceof RequestError ? error.code : error.message}`;
    });
  }

  for (const role of ['follower', 'leader'] as const) {
    it(`is refused, learns why, and is replaced (as a ${role} before)`, async () => {
      const node = role === 'leader' ? cluster.needLeader() : cluster.followers[0];
      assert.ok(node !== undefined);
      const { nodeId } = node;
      const copy = node.machine.disk.copy();
      for (let i = 0; i < 5; i += 1) await client.store(node, `s${i}`);
      await cluster.converge();
      node.machine.crash();
      node.machine.rollBack(copy);
      await cluster.elect();
      await cluster.boot(node);
      await cluster.until(() => cluster.failures.length > 0, 'it stops', 1_000);
      assert.deepEqual(stopped(), [`${nodeId} CORRUPT`]);
      const voters = [1, 2, 3, 4].filter((id) => id !== nodeId);
      await cluster.until(() => cluster.leader?.node.replica.machine.conf.voters.join() === voters.join(), 'replaced');
      for (let i = 0; i < 5; i += 1) {
        assert.equal(await client.read(node, `s${i}`), `s${i}`);
      }
    });
  }

  it('is refused also by a peer that was started again meanwhile, so that no acknowledged write is lost', async () => {
    const leader = cluster.needLeader();
    const [node, behind] = cluster.followers;
    assert.ok(node !== undefined && behind !== undefined);
    const copy = node.machine.disk.copy();
    // From here on only the leader and the one whose copy was taken have what is written.
    behind.machine.crash();
    for (let i = 0; i < 5; i += 1) await client.store(leader, `s${i}`);
    await cluster.run(6_000);
    node.machine.crash();
    node.machine.rollBack(copy);
    await cluster.reboot(leader);
    await cluster.boot(behind);
    await cluster.boot(node);
    await cluster.until(() => cluster.failures.length > 0, 'it stops', 1_000);
    assert.deepEqual(stopped(), ['2 CORRUPT']);
    await cluster.elect();
    for (let i = 0; i < 5; i += 1) {
      assert.equal(await client.read(behind, `s${i}`), `s${i}`);
    }
  });

  it('is accepted if it has promised nothing since the copy', async () => {
    const [node] = cluster.followers;
    assert.ok(node !== undefined);
    await cluster.run(1_000);
    node.machine.crash();
    const copy = node.machine.disk.copy();
    node.machine.rollBack(copy);
    await cluster.boot(node);
    await cluster.converge();
    assert.deepEqual(stopped(), []);
  });
});
