// Tier: short
import assert from 'node:assert/strict';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('a virtual cluster', () => {
  it('keeps a write through a follower when its leader loses power', async () => {
    const cluster = await VirtualCluster.start();
    const leader = cluster.leader?.machine;
    const follower = cluster.running.find(({ machine }) => machine !== leader)?.machine;
    assert.ok(leader !== undefined && follower !== undefined);
    const requester = cluster.requester(follower);
    await cluster.complete(requester.store('id', { user: 'ada' }));
    leader.crash();
    assert.deepEqual((await cluster.complete(requester.get('id')))?.data, { user: 'ada' });
    leader.start();
    await cluster.settle();
  });

  it('reinstalls two of three nodes without --expect 2 while the third is unreachable', async () => {
    const cluster = await VirtualCluster.start({ expect: 2 });
    const { operator, world } = cluster;
    const leader = cluster.leader?.machine ?? assert.fail('no leader');
    const followers = [...operator.wanted].filter((machine) => machine !== leader);
    for (const machine of followers) operator.wanted.delete(machine);
    await cluster.settle();
    for (const machine of followers) {
      world.network.setLink(machine.name, leader.name, 'broken');
      operator.wanted.add(machine);
    }
    await cluster.run(15_000);
    assert.ok(followers.every(({ member }) => member === undefined));
    for (const { name } of followers) world.network.setLink(name, leader.name, 'open');
    await cluster.settle();
  });

  it('runs the same way although an earlier one has compiled its scripts', async () => {
    const run = async (): Promise<string> => {
      const cluster = await VirtualCluster.start({ nodes: 1, stallMsMax: 1 });
      const redis = connectRedis(cluster.leader?.machine ?? assert.fail('no leader'));
      for (let number = 0; number < 10; number += 1) {
        const script = `local sum = 0 ${'sum = sum + 1 '.repeat(2_000)} return ${number}`;
        assert.equal(await cluster.complete(redis.send('EVAL', script, '0')), number);
        await cluster.run(20);
      }
      return cluster.world.trace.hash;
    };
    assert.equal(await run(), await run());
  });
});
