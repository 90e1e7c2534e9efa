import assert from 'node:assert/strict';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { checkUntil } from './run-seeds.ts';

describe('the history of ended sessions in virtual time', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;

  async function logInAndOut(machine: Machine, device: string): Promise<void> {
    const requester = cluster.requester(machine);
    await cluster.complete(requester.store(device, {}, { user: 'ann', tags: [`device:${device}`] }));
    await cluster.complete(requester.delete(device));
    await cluster.run(100);
  }

  async function read(machine: Machine) {
    const { items, completeSince } = await cluster.complete(cluster.requester(machine).endedSessions('ann'));
    return { devices: items.map(({ device }) => device), completeSince: completeSince ?? assert.fail() };
  }

  const machines = () => cluster.running.map(({ machine }) => machine) as [Machine, Machine, Machine];

  /** Ends a session while a node is stopped, and writes so much that the node then needs a snapshot. */
  async function restartBySnapshot(machine: Machine, device: string): Promise<void> {
    const { appliedIndex } = machine.node?.replica.machine ?? assert.fail();
    await cluster.complete(machine.stop());
    await cluster.until(() => cluster.leader !== undefined);
    const [other] = machines();
    await logInAndOut(other, device);
    while (cluster.running.some(({ node }) => node.stored.log.firstIndex() <= appliedIndex + 10))
      await cluster.complete(cluster.requester(other).store('filler', 'x'.repeat(8_000)));
    machine.start();
    await cluster.settle();
  }

  async function replace(machine: Machine): Promise<void> {
    cluster.operator.reinstall(machine);
    await cluster.settle();
    await cluster.run(1_000);
  }

  it('survives a rolling restart in which each node installs a snapshot', async () => {
    cluster = await VirtualCluster.start({ logKeepBytes: 16_384, logSegmentBytes: 16_384 });
    const all = machines();
    await logInAndOut(all[0], 'before');
    const { completeSince } = await read(all[0]);
    for (const [at, machine] of all.entries()) await restartBySnapshot(machine, `${at}`);
    for (const machine of all)
      assert.deepEqual(await read(machine), { devices: ['2', '1', '0', 'before'], completeSince });
  });

  for (const hasDiskEngine of [true, false]) {
    it(`survives the replacement of all nodes in turn, ${hasDiskEngine ? 'on disk' : 'in memory'}`, async () => {
      cluster = await VirtualCluster.start({ hasDiskEngine });
      const all = machines();
      await logInAndOut(all[0], 'before');
      const endedByMs = all[0].node?.replica.machine.logTimeMs ?? assert.fail();
      for (const [at, machine] of all.entries()) {
        await replace(machine);
        await logInAndOut(machine, `${at}`);
      }
      for (const machine of all) {
        const { devices, completeSince } = await read(machine);
        assert.deepEqual(devices, ['2', '1', '0', 'before']);
        assert.ok(completeSince < endedByMs);
      }
    });
  }

  it('saves a copy without waiting for further writes', async () => {
    cluster = await VirtualCluster.start();
    const [first, second] = machines();
    await logInAndOut(first, 'before');
    await replace(second);
    await cluster.run(1_000);
    const { history } = second.node?.replica.machine ?? assert.fail();
    assert.ok(history.sizeBytes > 0);
    assert.equal(history.dirtyBytes, 0);
  });

  it('has an expired session that no sweep has removed', async () => {
    cluster = await VirtualCluster.start({ nodes: 1, cleanupIntervalMs: 0 });
    const { machine } = cluster.leader ?? assert.fail();
    await cluster.complete(cluster.requester(machine).store('a', {}, { user: 'ann', tags: ['device:a'], ttlMs: 50 }));
    await cluster.run(100);
    assert.deepEqual((await read(machine)).devices, ['a']);
  });

  it('is checked by seeds, with and without gaps', () =>
    checkUntil({ nodes: 1, seconds: 3, faults: ['crash'] }, { checkedEndings: 20, historyGaps: 1 }));

  it('names who ended a session and why in seeds, before and after an upgrade', () =>
    checkUntil({ workload: 'mix', seconds: 6, faults: ['upgrade', 'crash'] }, { namedSenders: 10 }));
});
