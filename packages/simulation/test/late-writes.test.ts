import assert from 'node:assert/strict';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';

describe('a write whose client gives up', () => {
  let cluster: ScriptedCluster;
  let leader: ScriptedNode;
  let follower: ScriptedNode;

  /** Turns take time, so that a proxy joins the commands that arrive together. */
  async function start(electionTimeoutMs: number): Promise<void> {
    cluster = await new ScriptedCluster({ redis: true, turnMsMax: 0.5, tickMs: electionTimeoutMs / 10 }).grow(3);
    leader = cluster.needLeader();
    follower = cluster.followers[0] ?? assert.fail();
  }

  const sendCommand = (server: RedisServer, ...command: string[]) =>
    cluster.complete(connectRedis(server).send(...command));

  /** Its first write goes to this node, even if that is a follower. */
  async function proxyOf({ machine }: ScriptedNode): Promise<ProxyMachine> {
    const proxy = new ProxyMachine(cluster.world, 'p1', [machine.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    await sendCommand(proxy, 'GET', 's');
    return proxy;
  }

  async function abandon(server: RedisServer, timeoutMs: number, ...command: string[]): Promise<void> {
    const client = connectRedis(server);
    void client.send(...command);
    await cluster.run(timeoutMs);
    client.end();
  }

  async function resumeLeader(afterMs: number): Promise<void> {
    await cluster.run(afterMs);
    leader.machine.incarnation?.resume();
    await cluster.run(6_000);
  }

  /** Sends a command and a write to the follower at the start of a pause of half a second. */
  async function writeBehind(command: string) {
    await start(2_000);
    cluster.holds = (from, _, { type }) => from === follower.nodeId && type === 'MsgProp';
    const client = connectRedis(follower.machine);
    await cluster.run(10);
    follower.machine.incarnation?.pause();
    void client.send(...command.split(' '));
    void client.send('SET', 's', 'ann');
    await cluster.run(500);
    follower.machine.incarnation?.resume();
    return client;
  }

  async function assertLogoutHolds(): Promise<void> {
    assert.equal(await sendCommand(leader.machine, 'DEL', 's'), 0);
    cluster.release();
    follower.machine.incarnation?.resume();
    await cluster.run(6_000);
    assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
  }

  for (const command of ['PING', 'HELLO 2', 'GET s', 'WATCH s', 'DBSIZE']) {
    it(`undoes no logout if it waited behind ${command} for a paused follower, whose proposal is then held`, async () => {
      const client = await writeBehind(command);
      await cluster.run(500);
      client.end();
      await assertLogoutHolds();
    });
  }

  for (const runMs of [0, 0.5, 2]) {
    it(`undoes no logout if it waited behind HELLO through two short pauses that are ${runMs} ms apart`, async () => {
      const client = await writeBehind('HELLO 2');
      await cluster.run(runMs);
      follower.machine.incarnation?.pause();
      await cluster.run(500);
      client.end();
      await assertLogoutHolds();
    });
  }

  for (const route of ['directly', 'through a proxy']) {
    for (const [timeoutMs, heldMs] of [
      [1_000, 1_020],
      [1_200, 1_470],
      [1_500, 1_770],
      [1_500, 1_900],
    ] as const) {
      it(`after ${timeoutMs} ms undoes no logout if a follower's proposals are held for ${heldMs} ms, ${route}`, async () => {
        await start(500);
        const server = route === 'directly' ? follower.machine : await proxyOf(follower);
        cluster.holds = (from, _, { type }) => from === follower.nodeId && type === 'MsgProp';
        await abandon(server, timeoutMs, 'SET', 's', 'ann');
        assert.equal(await sendCommand(leader.machine, 'DEL', 's'), 0);
        await cluster.run(heldMs - timeoutMs);
        cluster.release();
        await cluster.run(6_000);
        assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
      });
    }

    it(`at a failover does not fail another client's write to another key, ${route}`, async () => {
      await start(2_000);
      const server = route === 'directly' ? follower.machine : await proxyOf(follower);
      const clients = Array.from({ length: 8 }, () => connectRedis(server));
      await cluster.complete(Promise.all(clients.map((client) => client.send('PING'))));
      leader.machine.incarnation?.pause();
      const replies = clients.map((client, at) => client.send('INCR', `counter:${at}`));
      await cluster.run(1_000);
      for (const client of clients.slice(4)) client.end();
      assert.deepEqual(await cluster.complete(Promise.all(replies.slice(0, 4))), [1, 1, 1, 1]);
    });

    it(`because the server has disconnected it undoes no logout, ${route}`, async () => {
      await start(500);
      const server = route === 'directly' ? follower.machine : await proxyOf(follower);
      cluster.holds = (from, _, { type }) => from === follower.nodeId && type === 'MsgProp';
      const client = connectRedis(server);
      const id = await cluster.complete(client.send('CLIENT', 'ID'));
      void client.send('SET', 's', 'ann');
      await cluster.run(10);
      void client.send('HSET', 'waiting', 'user', 'ann');
      assert.equal(await sendCommand(server, 'CLIENT', 'KILL', 'ID', String(id)), 1);
      void cluster.world.scheduler.sleep(300).then(() => cluster.release());
      await cluster.until(() => client.isClosed);
      await sendCommand(leader.machine, 'DEL', 's');
      await cluster.run(6_000);
      assert.equal(await sendCommand(leader.machine, 'EXISTS', 's', 'waiting'), 0);
    });

    for (const timeoutMs of [2_000, 3_000]) {
      it(`after ${timeoutMs} ms is dropped by a leader that resumes 0.15 s later, ${route}`, async () => {
        await start(4_000);
        const server = route === 'directly' ? follower.machine : await proxyOf(follower);
        leader.machine.incarnation?.pause();
        await abandon(server, timeoutMs, 'SET', 's', 'ann');
        await resumeLeader(150);
        assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
      });
    }

    it(`is not confused with one whose client waits for a distant follower, ${route}`, async () => {
      // A proxy waits longer than a node, so a proposal that is sent again still arrives in time.
      const lagMs = route === 'directly' ? 800 : 1_000;
      await start(4_000);
      const server = route === 'directly' ? follower.machine : await proxyOf(follower);
      cluster.world.network.link(follower.machine.name, leader.machine.name).lagMs = () => lagMs;
      assert.equal(await sendCommand(server, 'INCR', 'visits'), 1);
      await cluster.run(6_000);
      assert.equal(await sendCommand(leader.machine, 'GET', 'visits'), '1');
    });
  }

  it('because the server has disconnected it is not applied when a partition ends', async () => {
    await start(4_000);
    const client = connectRedis(follower.machine);
    const id = await cluster.complete(client.send('CLIENT', 'ID'));
    cluster.isolate(follower);
    void client.send('SET', 's', 'ann');
    await cluster.run(10);
    assert.equal(await sendCommand(follower.machine, 'CLIENT', 'KILL', 'ID', String(id)), 1);
    await cluster.run(1_800);
    const { isClosed } = client;
    cluster.heal();
    await cluster.run(6_000);
    assert.deepEqual([isClosed, await sendCommand(leader.machine, 'EXISTS', 's')], [true, 0]);
  });

  for (const sizeBytes of [1, 1_048_570]) {
    it(`because the server has disconnected it undoes no logout with a held proposal of ${sizeBytes} bytes`, async () => {
      await start(500);
      const client = connectRedis(follower.machine);
      const id = await cluster.complete(client.send('CLIENT', 'ID'));
      let isHeld = false;
      cluster.holds = (from, _, { type }) => {
        if (from !== follower.nodeId || type !== 'MsgProp') return false;
        isHeld = true;
        return true;
      };
      void client.send('SET', 's', 'v'.repeat(sizeBytes));
      await cluster.until(() => isHeld);
      assert.equal(await sendCommand(follower.machine, 'CLIENT', 'KILL', 'ID', String(id)), 1);
      await cluster.until(() => client.isClosed);
      assert.equal(await sendCommand(leader.machine, 'DEL', 's'), 0);
      cluster.release();
      await cluster.run(3_000);
      assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
    });
  }

  it('because the server has disconnected it sees the close within a second on a leader that is cut off', async () => {
    await start(4_000);
    const client = connectRedis(leader.machine);
    const id = await cluster.complete(client.send('CLIENT', 'ID'));
    cluster.isolate(leader);
    void client.send('SET', 's', 'ann');
    await cluster.run(10);
    assert.equal(await sendCommand(leader.machine, 'CLIENT', 'KILL', 'ID', String(id)), 1);
    await cluster.run(1_000);
    assert.ok(client.isClosed);
  });

  it('because its node has crashed is not proposed again by the peer that it was forwarded to', async () => {
    await start(500);
    const peer = cluster.followers[1] ?? assert.fail();
    cluster.cut(leader, follower);
    await sendCommand(follower.machine, 'INCR', 'visits');
    cluster.holds = (from, _, { type }) => from === peer.nodeId && type === 'MsgProp';
    void connectRedis(follower.machine).send('SET', 's', 'ann');
    await cluster.run(10);
    follower.machine.kill();
    assert.equal(await sendCommand(leader.machine, 'DEL', 's'), 0);
    void leader.replica.transferLeadership(peer.nodeId);
    await cluster.run(3_000);
    assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
  });

  for (const [route, electedAtMs, lagMs] of [
    ['through a proxy', 870, 0],
    ['through a proxy', 800, 300],
    ['through a proxy', 1_200, 300],
    ['directly', 1_200, 300],
  ] as const) {
    it(`is not confused with one that waits ${electedAtMs} ms for a leader ${lagMs} ms away, ${route}`, async () => {
      await start(2_000);
      const next = cluster.followers[1] ?? assert.fail();
      const server = route === 'directly' ? follower.machine : await proxyOf(follower);
      cluster.holds = (_, to, { type }) => to === leader.nodeId && type === 'MsgProp';
      void connectRedis(server).send('SET', 's', 'ann');
      await cluster.run(electedAtMs);
      cluster.world.network.link(follower.machine.name, next.machine.name).lagMs = () => lagMs;
      void leader.replica.transferLeadership(next.nodeId);
      await cluster.run(lagMs + 100);
      assert.equal(await sendCommand(next.machine, 'GET', 's'), 'ann');
    });
  }

  for (const role of ['leader', 'follower']) {
    it(`at a proxy of the ${role} is dropped after the leader's pause, while the others are applied once`, async () => {
      await start(2_000);
      const proxy = await proxyOf(role === 'leader' ? leader : follower);
      leader.machine.incarnation?.pause();
      // An older write that is still awaited keeps the proxy from declaring the abandoned one as finished.
      const patient = connectRedis(proxy);
      const replies = Promise.all(['a', 'b', 'c'].map((element) => patient.send('RPUSH', 'list', element)));
      await cluster.run(5);
      await abandon(proxy, 1_000, 'SET', 's', 'ann');
      await resumeLeader(600);
      assert.deepEqual(await cluster.complete(replies), [1, 2, 3]);
      assert.deepEqual(await sendCommand(proxy, 'LRANGE', 'list', '0', '-1'), ['a', 'b', 'c']);
      assert.equal(await sendCommand(proxy, 'GET', 's'), null);
    });
  }

  it('undoes no logout if its proxy has moved meanwhile, and the old node proposes it late', async () => {
    await start(4_000);
    const proxy = await proxyOf(follower);
    cluster.holds = (from, _, { type }) => from === follower.nodeId && type === 'MsgProp';
    const client = connectRedis(proxy);
    void client.send('SET', 's', 'ann');
    await cluster.run(5);
    await cluster.complete(
      cluster.requester(follower.machine).execute({ type: 'drain', nodeId: follower.nodeId, forMs: 60_000 }),
    );
    await cluster.run(600);
    assert.equal(await cluster.complete(connectRedis(proxy).send('SET', 'moved', '1'), 50), 'OK');
    client.end();
    await cluster.run(5);
    assert.equal(await sendCommand(proxy, 'DEL', 's'), 0);
    // Its first proposal is still valid, so only the fence, which has taken the new connection, can stop it.
    cluster.release();
    await cluster.run(6_000);
    assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
  });

  it('undoes no logout through the proxy of a starved follower, which writes to the leader itself', async () => {
    await start(500);
    const proxy = await proxyOf(follower);
    for (let writes = 0; writes < 3; writes += 1)
      await sendCommand(proxy, 'SET', 'other', '1').then(() => cluster.run(100));
    // Through the follower, the write would be held up twice: in a pause that is too short to be detected, and as a proposal.
    cluster.holds = (from, _, { type }) => from === follower.nodeId && type === 'MsgProp';
    const incarnation = follower.machine.incarnation ?? assert.fail();
    for (let atMs = 0; atMs < 1_200; atMs += 240) {
      cluster.world.scheduler.after(atMs, () => incarnation.pause());
      cluster.world.scheduler.after(atMs + 230, () => incarnation.resume());
    }
    await abandon(proxy, 1_000, 'SET', 's', 'ann');
    assert.equal(await sendCommand(leader.machine, 'DEL', 's'), 1);
    cluster.release();
    await cluster.run(2_000);
    assert.equal(await sendCommand(leader.machine, 'EXISTS', 's'), 0);
  });

  it('is dropped if its proxy has died during the pause', async () => {
    await start(2_000);
    const proxy = await proxyOf(leader);
    leader.machine.incarnation?.pause();
    await abandon(proxy, 500, 'SET', 's', 'ann');
    proxy.crash(false);
    await resumeLeader(1_000);
    assert.equal(await sendCommand(leader.machine, 'GET', 's'), null);
  });

  describe('and which a proxy has joined with that of a patient client', () => {
    let proxy: ProxyMachine;
    beforeEach(async () => {
      await start(2_000);
      proxy = await proxyOf(leader);
    });

    async function join(timeoutMs = 1_000) {
      const reply = connectRedis(proxy).send('HINCRBY', 's', 'visits', '1');
      await abandon(proxy, timeoutMs, 'HSET', 's', 'user', 'ann');
      return { reply };
    }

    it('is dropped alone by a paused leader', async () => {
      leader.machine.incarnation?.pause();
      const { reply } = await join();
      await resumeLeader(600);
      assert.equal(await cluster.complete(reply), 1);
      assert.deepEqual(await sendCommand(proxy, 'HGETALL', 's'), ['visits', '1']);
    });

    it('is dropped alone by a proxy that could not send it', async () => {
      for (const { name } of cluster.machines) cluster.world.network.setLink(proxy.name, name, 'broken');
      await cluster.run(50);
      const { reply } = await join();
      await cluster.run(5);
      cluster.heal();
      assert.equal(await cluster.complete(reply), 1);
      assert.deepEqual(await sendCommand(proxy, 'HGETALL', 's'), ['visits', '1']);
    });

    it('leaves the other its reply if both are committed before they would be proposed again', async () => {
      cluster.holds = (from) => from === leader.nodeId;
      const { reply } = await join(700);
      await cluster.run(100);
      cluster.release();
      assert.equal(await cluster.complete(reply), 1);
      assert.deepEqual(await sendCommand(proxy, 'HMGET', 's', 'visits', 'user'), ['1', 'ann']);
    });

    it('is not sent to the next leader, so the outcome of the other is unknown', async () => {
      leader.machine.incarnation?.pause();
      const { reply } = await join();
      assert.match(String(await cluster.complete(reply)), /outcome unknown/);
      await resumeLeader(100);
      assert.equal(await sendCommand(proxy, 'EXISTS', 's'), 0);
    });
  });
});
