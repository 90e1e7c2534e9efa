import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';

describe('a write that reaches a node late from a proxy', () => {
  let cluster: ScriptedCluster;
  let leader: Machine;
  let proxy: ProxyMachine;

  const sendCommand = (server: RedisServer, ...command: string[]) =>
    cluster.complete(connectRedis(server).send(...command));

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true, turnMsMax: 0.5 }).grow(3);
    leader = cluster.needLeader().machine;
    proxy = new ProxyMachine(cluster.world, 'p1', [leader.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    await sendCommand(proxy, 'SET', 'other', '1');
  });

  function setLag(lagMs: number): void {
    for (const { name } of cluster.machines) cluster.world.network.link(proxy.name, name).lagMs = () => lagMs;
  }

  /** A simulated process pauses only between turns. To pause the proxy just before it sends, its links hold the data too. */
  function pauseWhileSending(pauseMs: number): void {
    const { scheduler } = cluster.world;
    setLag(pauseMs);
    scheduler.after(3, () => {
      proxy.incarnation?.pause();
      setLag(0);
    });
    scheduler.after(pauseMs, () => proxy.incarnation?.resume());
  }

  /**
   * Saves a session through the proxy, gives up, and logs out at the leader.
   * @param closeAtMs when the close reaches the proxy. After a pause, a real proxy goes on with the write before it reads that.
   */
  async function assertLogoutHolds(timeoutMs: number, closeAtMs: number): Promise<void> {
    const client = connectRedis(proxy);
    void client.send('SET', 's', 'ann');
    cluster.world.scheduler.after(closeAtMs, client.end);
    await cluster.run(timeoutMs);
    await sendCommand(leader, 'DEL', 's');
    await cluster.run(3_000);
    assert.equal(await sendCommand(leader, 'EXISTS', 's'), 0);
  }

  it('undoes no logout, between whichever turns the proxy is paused', async () => {
    for (let afterMs = 0; afterMs < 1.5; afterMs += 0.125) {
      cluster.world.scheduler.after(afterMs, () => proxy.incarnation?.pause());
      cluster.world.scheduler.after(1_200, () => proxy.incarnation?.resume());
      await assertLogoutHolds(1_000, 1_210);
    }
  });

  for (const [timeoutMs, pauseMs, closeAtMs] of [
    [1_000, 960, 1_140],
    [1_000, 1_050, 1_060],
    [2_000, 2_500, 2_590],
  ] as const) {
    it(`undoes no logout after ${timeoutMs} ms if the proxy is paused for ${pauseMs} ms while sending it`, async () => {
      pauseWhileSending(pauseMs);
      await assertLogoutHolds(timeoutMs, closeAtMs);
    });
  }

  it('undoes no logout if it has also waited unread in an earlier pause', async () => {
    proxy.incarnation?.pause();
    cluster.world.scheduler.after(500, () => {
      proxy.incarnation?.resume();
      pauseWhileSending(600);
    });
    await assertLogoutHolds(1_000, 1_110);
  });

  it('is applied once if its client outlasts the pause', async () => {
    pauseWhileSending(1_500);
    assert.equal(await cluster.complete(connectRedis(proxy).send('INCR', 'visits'), 1_700), 1);
  });

  for (const lagMs of [960, 1_200, 1_930]) {
    it(`needs no further round trip on a link with a delay of ${lagMs} ms`, async () => {
      setLag(lagMs);
      assert.equal(await cluster.complete(connectRedis(proxy).send('INCR', 'visits'), lagMs + 25), 1);
    });
  }

  for (const rate of [0.5, 2]) {
    it(`is told from a prompt one after the proxy's clock has run at ${rate} times its speed`, async () => {
      proxy.clock.drift(rate);
      await cluster.run(10_000);
      proxy.clock.drift(1);
      await cluster.run(1_100);
      assert.equal(await cluster.complete(connectRedis(proxy).send('INCR', 'visits'), 30), 1);
      pauseWhileSending(1_100);
      await assertLogoutHolds(1_000, 1_110);
    });
  }
});
