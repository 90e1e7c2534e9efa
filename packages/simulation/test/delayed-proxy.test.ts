import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';

describe('a write that is delayed between a proxy and the nodes', () => {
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

  function setLinks(state: 'stalled' | 'open'): void {
    for (const { name } of cluster.machines) cluster.world.network.setLink(proxy.name, name, state);
  }

  function setLag(lagMs: number): void {
    for (const { name } of cluster.machines) cluster.world.network.link(proxy.name, name).lagMs = () => lagMs;
  }

  /** Saves a session through the proxy, gives up when `wait` ends, and logs out at the leader. */
  async function assertLogoutHolds(wait: () => Promise<unknown>, release: () => void): Promise<void> {
    const client = connectRedis(proxy);
    void client.send('SET', 's', 'ann');
    await wait();
    await sendCommand(leader, 'DEL', 's');
    release();
    // The proxy learns of the close only after it has gone on with the write.
    await cluster.run(10);
    client.end();
    await cluster.run(3_000);
    assert.equal(await sendCommand(leader, 'EXISTS', 's'), 0);
  }

  /** The cancellation is as late as the write, so only the write's deadline can stop it. */
  async function assertLagUndoesNoLogout(): Promise<void> {
    setLag(1_100);
    await assertLogoutHolds(
      () => cluster.run(1_000),
      () => setLag(0),
    );
  }

  it('undoes no logout at a node, at whichever moment the proxy is paused', async () => {
    for (let afterMs = 0; afterMs < 1.5; afterMs += 0.125) {
      cluster.world.scheduler.after(afterMs, () => proxy.incarnation?.pause());
      await assertLogoutHolds(
        () => cluster.run(1_000),
        () => proxy.incarnation?.resume(),
      );
    }
  });

  it('undoes no logout if the network delivers it late', assertLagUndoesNoLogout);

  it('undoes no logout if it first waited unread for the paused proxy', async () => {
    proxy.incarnation?.pause();
    setLag(600);
    cluster.world.scheduler.after(500, () => proxy.incarnation?.resume());
    await assertLogoutHolds(
      () => cluster.run(1_000),
      () => setLag(0),
    );
  });

  it('undoes no logout if it is refused just before the timeout, and the next attempt would be delayed too', async () => {
    setLinks('stalled');
    const wait = async (): Promise<void> => {
      await cluster.run(955);
      setLinks('open');
      await cluster.run(3);
      setLag(200);
      await cluster.run(42);
    };
    await assertLogoutHolds(wait, () => setLag(0));
  });

  for (const lagMs of [800, 1_100, 1_800]) {
    it(`is applied once if its client outlasts a constant delay of ${lagMs} ms`, async () => {
      setLag(lagMs);
      assert.equal(await sendCommand(proxy, 'INCR', 'visits'), 1);
      await cluster.run(6_000);
      assert.equal(await sendCommand(leader, 'GET', 'visits'), '1');
    });
  }

  for (const rate of [0.5, 2]) {
    it(`is still recognized after the proxy's clock has run at ${rate} times its speed`, async () => {
      proxy.clock.drift(rate);
      await cluster.run(10_000);
      proxy.clock.drift(1);
      assert.equal(await cluster.complete(connectRedis(proxy).send('INCR', 'visits'), 100), 1);
      await assertLagUndoesNoLogout();
    });
  }
});
