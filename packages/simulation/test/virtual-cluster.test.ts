import assert from 'node:assert/strict';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';

describe('a virtual cluster', function () {
  this.timeout(30_000);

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
});
