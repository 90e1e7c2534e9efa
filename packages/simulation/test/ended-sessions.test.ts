import assert from 'node:assert/strict';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { checkUntil } from './run-seeds.ts';

describe('the history of ended sessions in virtual time', function () {
  this.timeout(120_000);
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

  it('is completed by the other members on a node that joined by a snapshot, and shows the gap without them', async () => {
    cluster = await VirtualCluster.start();
    const [first, second, third] = cluster.running.map(({ machine }) => machine) as [Machine, Machine, Machine];
    await logInAndOut(first, 'before');
    const { completeSince } = await read(first);
    for (const machine of [second, third]) {
      cluster.operator.reinstall(machine);
      await cluster.settle();
    }
    await logInAndOut(second, 'after');
    assert.deepEqual(await read(third), { devices: ['after', 'before'], completeSince });

    await cluster.complete(first.stop());
    const alone = await read(third);
    assert.deepEqual(alone.devices, ['after']);
    assert.ok(alone.completeSince > completeSince + 100);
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
});
