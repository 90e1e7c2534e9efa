import assert from 'node:assert/strict';
import { MACHINE_VERSION_MAX, RequestError } from '@holdfast/protocol';
import { PREVIOUS_VERSION } from '@holdfast/sessions';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { TestClient } from './test-client.ts';

const [old, recent] = [PREVIOUS_VERSION, MACHINE_VERSION_MAX];

describe('a rolling upgrade', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 5, firstVersion: old }).grow(3);
    client = new TestClient(cluster);
  });

  async function upgrade(...numbers: number[]): Promise<void> {
    for (const node of numbers.map((number) => cluster.node(number))) {
      node.machine.version = recent;
      await cluster.reboot(node);
      await cluster.converge();
    }
  }

  /** The old version cannot decode a flush that spares the login records. */
  const flush = ({ replica }: ScriptedNode) =>
    cluster.complete(replica.commands.run({ type: 'flush', scope: null, sparesLogins: true }, { timeoutMs: 2_000 }));
  const versions = () => cluster.live.map(({ replica }) => replica.machine.version);
  const switched = () => cluster.until(() => versions().join() === [recent, recent, recent].join(), 'a switch', 5_000);

  async function assertStops({ machine }: ScriptedNode, nodeId: number): Promise<void> {
    machine.expectedExit = /version/;
    await cluster.until(() => machine.incarnation === undefined, 'the old program stops', 5_000);
    const failures = cluster.failures.map(({ nodeId, error }) => [nodeId, error instanceof RequestError && error.code]);
    assert.deepEqual(failures, [[nodeId, 'UPGRADE_REQUIRED']]);
  }

  it('switches once the last member runs the new version, at one entry on all', async () => {
    await client.store(cluster.node(1), 's');
    await upgrade(1, 2);
    await cluster.run(5_000);
    assert.deepEqual(versions(), [old, old, old]);
    for (const node of cluster.live) await client.store(node, 'before');
    for (const node of cluster.live) await assert.rejects(flush(node), { code: 'NOT_SUPPORTED' });
    await upgrade(3);
    await switched();
    for (const node of cluster.live) await flush(node);
    await cluster.converge();
    const [first, ...others] = cluster.live.map(({ replica }) => replica.machine.stateHash());
    for (const other of others) assert.equal(other, first);
  });

  it('keeps the new version through a crash of all, and an old program from starting', async () => {
    await upgrade(1, 2, 3);
    await switched();
    await cluster.reboot(...cluster.live);
    await cluster.elect();
    await client.store(cluster.node(1), 's');
    await cluster.converge();
    assert.deepEqual(versions(), [recent, recent, recent]);
    // The log of the old program holds the switch: it stops there, and skips nothing.
    cluster.node(3).machine.crash();
    cluster.node(3).machine.version = old;
    await cluster.boot(cluster.node(3));
    await assertStops(cluster.node(3), 3);
    assert.ok(cluster.node(3).replica.machine.version === old);
  });

  it('stops an old program that is sent a state of the new version', async () => {
    await upgrade(1, 2, 3);
    await switched();
    // It joins as the new program, and is the old one when it gets the snapshot.
    const joiner = cluster.node(4);
    cluster.holds = (_from, to) => to === 4;
    joiner.machine.version = recent;
    joiner.start(cluster.node(1).machine.address);
    await cluster.until(() => joiner.latest !== undefined);
    joiner.machine.version = old;
    await cluster.reboot(joiner);
    cluster.holds = () => false;
    await assertStops(joiner, 4);
  });

  it('waits for a member that is down: it might come back with the old program', async () => {
    cluster.node(3).machine.crash();
    cluster.node(3).machine.version = recent;
    for (const { machine } of cluster.live) machine.version = recent;
    await cluster.reboot(...cluster.live);
    await cluster.elect();
    await cluster.run(5_000);
    assert.deepEqual(versions(), [old, old]);
    await cluster.boot(cluster.node(3));
    await switched();
  });
});
