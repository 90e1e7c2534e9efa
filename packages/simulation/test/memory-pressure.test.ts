import assert from 'node:assert/strict';
import { NORMAL_MEMORY_SHARE } from '../src/cluster/hardware.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';

describe('a follower that is out of memory', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;
  let machines: Machine[];
  let follower: Machine;

  beforeEach(async () => {
    cluster = await VirtualCluster.start({ faults: new Set(['memory-pressure']) });
    machines = cluster.running.map(({ machine }) => machine);
    follower = machines.find((machine) => machine !== cluster.leader?.machine) as Machine;
    for (const { name } of machines) await cluster.complete(cluster.requester(follower).store(name, 'before'));
    follower.memoryShare = 0.9;
    await cluster.run(1_000);
  });

  it('makes every node refuse new data but serve reads and deletions, until it has memory again', async () => {
    for (const machine of machines) {
      const requester = cluster.requester(machine);
      await cluster.complete(assert.rejects(requester.store('new', 1), { code: 'NO_SPACE', message: /memory limit/ }));
      assert.equal((await cluster.complete(requester.get(machine.name)))?.data, 'before');
      await cluster.complete(requester.delete(machine.name));
    }
    await cluster.settle();
    follower.memoryShare = NORMAL_MEMORY_SHARE;
    await cluster.run(1_000);
    for (const machine of machines) await cluster.complete(cluster.requester(machine).store('new', 1));
  });

  it('accepts writes again ten seconds after the refusal if its memory is free but was not returned', async () => {
    follower.retainsMemory = true;
    await cluster.complete(assert.rejects(cluster.requester(follower).store('new', 1), { code: 'NO_SPACE' }));
    await cluster.run(10_000);
    await cluster.complete(cluster.requester(follower).store('new', 1));
  });

  it('no longer holds up writes once it is down', async () => {
    follower.kill();
    await cluster.run(1_000);
    for (const { machine } of cluster.running) await cluster.complete(cluster.requester(machine).store('new', 1));
  });

  it('empties its session cache, and caches less afterwards', async () => {
    await cluster.run(10_000);
    const { usedBytes, budgetBytes } = follower.node?.replica.machine.memory ?? assert.fail();
    assert.deepEqual([usedBytes, budgetBytes], [0, 1_048_576 / 16]);
  });
});
