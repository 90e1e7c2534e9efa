import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('a simulated Redis connection', () => {
  it('waits in the listen queue of a paused process', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(1);
    const { machine } = cluster.node(1);
    const { meter } = machine.redisListener?.context ?? assert.fail();
    machine.incarnation?.pause();
    const reply = connectRedis(machine).send('PING');
    await cluster.complete(cluster.world.scheduler.sleep(500));
    assert.equal(meter.acceptedConnections, 0);
    machine.incarnation?.resume();
    assert.equal(await cluster.complete(reply), 'PONG');
    assert.equal(meter.acceptedConnections, 1);
  });
});
