// Tier: short
import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';

describe('a save of the stored value, under a policy with touch-after,', () => {
  const save = (value: string) => ['SET', 'session', value, 'EX', '10000'];
  let cluster: ScriptedCluster;
  let leader: Machine;

  const sendCommand = (server: RedisServer, ...command: string[]) =>
    cluster.complete(connectRedis(server).send(...command));

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true }).grow(3);
    leader = cluster.needLeader().machine;
    const policy = { type: 'set-policy', pattern: '*', db: 0, stayDeletedMs: 60_000, touchAfterPercent: 1 } as const;
    await cluster.complete(cluster.requester(leader).execute(policy));
    await sendCommand(leader, ...save('old'));
    await cluster.run(100);
  });

  /** The change stays uncommitted in the leader's log. Heartbeats still pass, so reads complete. */
  async function abandonChange(server: RedisServer): Promise<void> {
    cluster.holds = (_from, _to, { type }) => type === 'MsgApp';
    const client = connectRedis(server);
    void client.send(...save('new'));
    await cluster.run(1_000);
    client.end();
  }

  async function assertSaveTakesEffectLast(server: RedisServer): Promise<void> {
    const reply = connectRedis(server).send(...save('old'));
    await cluster.run(100);
    cluster.release();
    assert.equal(await cluster.complete(reply), 'OK');
    await cluster.run(1_000);
    assert.equal(await sendCommand(leader, 'GET', 'session'), 'old');
  }

  it("is not overwritten by an abandoned change that is pending in the leader's log", async () => {
    await abandonChange(leader);
    await assertSaveTakesEffectLast(leader);
  });

  it('is not overwritten by a change that its proxy has abandoned, and has failed to fence', async () => {
    const proxy = new ProxyMachine(cluster.world, 'p1', [leader.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    await sendCommand(proxy, 'SET', 'other', '1');
    await abandonChange(proxy);
    // The proxy moves to a follower, which knows nothing of the change in the leader's log.
    cluster.world.network.setLink(proxy.name, leader.name, 'broken');
    // The empty write that should fence the change times out.
    await cluster.run(10_000);
    assert.equal(proxy.counters?.unknownOutcomes, 1);
    await assertSaveTakesEffectLast(proxy);
  });
});
