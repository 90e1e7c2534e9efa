import assert from 'node:assert/strict';
import { encodeValue, storeCommand } from '@holdfast/protocol';
import { Proposals } from '../../replica/src/writes/proposals.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

describe('a follower whose batches take longer to reach the leader than some of their writes may wait', function () {
  this.timeout(600_000);

  it('answers a patient write, although every batch has an impatient one and every attempt outlasts the client', async () => {
    const cluster = await VirtualCluster.start();
    const leader = cluster.leader?.machine ?? assert.fail();
    const follower = cluster.running.find(({ machine }) => machine !== leader) ?? assert.fail();
    const { network, scheduler } = cluster.world;
    const client = new ClientProcess(cluster.world, [follower.machine]);
    const write = (id: string) => storeCommand(id, encodeValue(1), {});
    await cluster.complete(client.call(write('first'), 5_000));
    network.link(follower.machine.name, leader.name).lagMs = () => 1_500;
    const { submit } = Proposals.prototype;
    Proposals.prototype.submit = function (this: Proposals, identity, code, body, timeoutMs, target, number) {
      if (identity !== undefined) submit.call(this, undefined, code, body, 1_000, { reply() {}, fail() {} }, 0);
      submit.call(this, identity, code, body, timeoutMs, target, number);
    };
    using _restore = { [Symbol.dispose]: () => Object.assign(Proposals.prototype, { submit }) };
    const startMs = scheduler.nowMs;
    const outcome = await cluster.complete(client.call(write('patient'), 60_000), 70_000);
    assert.ok(outcome.ok && scheduler.nowMs - startMs < 10_000, JSON.stringify(outcome));
  });
});
