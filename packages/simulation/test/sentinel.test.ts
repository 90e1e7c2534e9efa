import assert from 'node:assert/strict';
import type { Machine } from '../src/cluster/machine.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { SentinelCluster } from './sentinel-cluster.ts';

let cluster: SentinelCluster;
let master: Machine;
let others: Machine[];

async function open(...args: Parameters<typeof SentinelCluster.open>): Promise<void> {
  cluster = await SentinelCluster.open(...args);
  master = await cluster.master();
  others = cluster.up.filter((machine) => machine !== master);
}

async function lead(machine: Machine): Promise<void> {
  const leader = cluster.leader?.machine ?? assert.fail();
  const to = machine.member?.nodeId ?? assert.fail();
  if (leader !== machine) await cluster.complete(cluster.requester(leader).request({ type: 'step-down', to }));
}

describe('the master that Sentinels name', () => {
  const faults: Record<string, { withinMs: number; start(): unknown; end(): unknown }> = {
    killed: { withinMs: 300, start: () => master.kill(), end: () => master.start() },
    frozen: { withinMs: 2_300, start: () => master.incarnation?.pause(), end: () => master.incarnation?.resume() },
    'cut off': { withinMs: 2_300, start: () => cluster.cut(master, others), end: () => cluster.world.network.heal() },
    drained: { withinMs: 200, start: () => cluster.drain(master, 60_000), end: () => cluster.drain(master, 0) },
    stopped: { withinMs: 0, start: () => cluster.complete(master.stop()), end: () => master.start() },
  };
  for (const [name, { withinMs, start, end }] of Object.entries(faults)) {
    it(`changes once if it is ${name} while it leads, and does not change back`, async () => {
      await open();
      await lead(master);
      const events = others.map((machine) => cluster.subscribe(machine));
      await start();
      await cluster.run(withinMs);
      const successor = await cluster.master(others);
      assert.notEqual(successor.name, master.name);
      await cluster.run(3_000);
      await end();
      await cluster.settle();
      await cluster.run(3_000);
      assert.equal((await cluster.master()).name, successor.name);
      assert.deepEqual(events, Array(2).fill([`${master.name}>${successor.name}`]));
    });
  }

  it('stays through elections, restarts of other nodes, a short pause and one broken connection', async () => {
    await open(2);
    // A master that a node without a memory would not choose.
    await cluster.drain(master, 1_000);
    await cluster.run(2_000);
    master = await cluster.master();
    others = cluster.up.filter((machine) => machine !== master);
    const events = cluster.subscribe(master);
    for (const machine of others) {
      await lead(machine);
      machine.kill();
      await cluster.run(1_000);
      machine.start();
      await cluster.settle();
      await lead(machine);
      machine.incarnation?.pause();
      await cluster.run(6_000);
      machine.incarnation?.resume();
      await cluster.settle();
      await cluster.run(2_000);
    }
    await lead(master);
    master.incarnation?.pause();
    await cluster.run(1_000);
    master.incarnation?.resume();
    await lead(others[0] ?? assert.fail());
    cluster.cut(master, others.slice(1));
    await cluster.run(8_000);
    assert.deepEqual([(await cluster.master()).name, events], [master.name, []]);
  });

  it('is not replaced by a minority, whose Sentinels name nobody', async () => {
    await open(3, 5);
    const [minority, majority] = [others.slice(0, 2), [master, ...others.slice(2)]];
    const events = cluster.subscribe(master);
    for (const machine of minority) cluster.cut(machine, majority);
    await cluster.run(6_000);
    assert.deepEqual(await cluster.masters(minority), [undefined, undefined]);
    cluster.world.network.heal();
    await cluster.run(5_000);
    assert.deepEqual([(await cluster.master()).name, events], [master.name, []]);
  });

  it('is agreed on again after all nodes restart, and is a node with a Sentinel port if possible', async () => {
    await open(4, 3, ['m1']);
    assert.notEqual(master.name, 'm1');
    const all = cluster.up;
    for (const machine of all) machine.crash();
    for (const machine of all) machine.start();
    await cluster.settle();
    await cluster.run(1_000);
    master = await cluster.master();
    master.kill();
    await cluster.run(1_000);
    assert.deepEqual([master.name, (await cluster.master()).name].sort(), ['m2', 'm3']);
  });

  it('has the host that the client connected to, if it listens on all interfaces and is the only Sentinel', async () => {
    cluster = await SentinelCluster.open(1, 1, [], true);
    assert.deepEqual(await cluster.masters(), ['dialed']);
  });

  it('is announced under a name that comes after many others', async () => {
    await open();
    const events = cluster.subscribe(others[0] ?? assert.fail(), 'sessions');
    for (let count = 0; count < 100; count += 1) await cluster.masters(cluster.up, `old${count}`);
    await cluster.masters([master], 'sessions');
    await cluster.run(200);
    master.kill();
    await cluster.run(1_000);
    assert.deepEqual(events, [`${master.name}>${(await cluster.master()).name}`]);
  });

  it('is announced under a name that only another Sentinel was asked for, even one that has restarted since', async () => {
    await open();
    const [queried = assert.fail(), listening = assert.fail()] = others;
    assert.deepEqual(await cluster.masters([queried], 'sessions'), [master.name]);
    await cluster.run(200);
    for (const machine of others) {
      await cluster.complete(machine.stop());
      machine.start();
      await cluster.settle();
      await cluster.run(1_000);
    }
    const events = cluster.subscribe(listening, 'sessions');
    master.kill();
    await cluster.run(1_000);
    assert.deepEqual(events, [`${master.name}>${(await cluster.master()).name}`]);
  });

  it('lets requests finish if it is stopped right after a drain, and stops when its last client has left', async () => {
    await open();
    const client = connectRedis(master);
    await cluster.drain(master, 60_000);
    let isStopped = false;
    void master.stop().then(() => (isStopped = true));
    await cluster.run(2_000);
    assert.equal(await cluster.complete(client.send('INCR', 'saves')), 1);
    await cluster.complete(client.send('QUIT'));
    await cluster.run(1_000);
    assert.ok(isStopped);
  });

  it('keeps its connections if a drain is cancelled, unless another follows at once', async () => {
    await open();
    const client = connectRedis(master);
    await cluster.drain(master, 60_000);
    await cluster.run(1_000);
    await cluster.drain(master, 0);
    await cluster.run(8_000);
    assert.ok(!client.isClosed);
    await cluster.drain(master, 60_000);
    await cluster.run(1_000);
    await cluster.drain(master, 0);
    await cluster.run(25);
    await cluster.drain(master, 60_000);
    await cluster.run(8_000);
    assert.ok(client.isClosed);
  });

  it('closes a connection in a pause of its client, if it is drained', async () => {
    await open();
    const client = connectRedis(master);
    await cluster.drain(master, 60_000);
    await cluster.run(4_500);
    for (let count = 1; count <= 40; count += 1) {
      await cluster.run(30);
      assert.equal(await cluster.complete(client.send('INCR', 'saves')), count);
    }
    await cluster.run(100);
    assert.ok(client.isClosed);
  });

  it('is announced by a node that stops, and a drained one disconnects its clients after their requests', async () => {
    await open();
    const client = connectRedis(master);
    await cluster.drain(master, 60_000);
    await cluster.run(4_500);
    assert.equal(await cluster.complete(client.send('WATCH', 'saves')), 'OK');
    await cluster.run(1_500);
    const transaction = [client.send('MULTI'), client.send('INCR', 'saves'), client.send('EXEC')];
    assert.deepEqual(await cluster.complete(Promise.all(transaction)), ['OK', 'QUEUED', [1]]);
    await cluster.run(100);
    assert.ok(client.isClosed);
    const successor = await cluster.master();
    assert.notEqual(successor.name, master.name);
    const events = cluster.subscribe(successor);
    await cluster.complete(successor.stop());
    assert.deepEqual(events, [`${successor.name}>${(await cluster.master()).name}`, 'closed']);
  });
});

describe('Redis health checks', () => {
  /** The reply to PING, and the field of INFO. */
  async function check(machine: Machine): Promise<string> {
    const redis = connectRedis(machine);
    const [pong, info] = await cluster.complete(Promise.all([redis.send('PING'), redis.send('INFO', 'health')]));
    return `${pong instanceof Error ? pong.message : pong}; ${/holdfast_health:(\w+)/.exec(String(info))?.[1]}`;
  }

  for (const fault of ['killed', 'frozen']) {
    it(`pass on the other nodes throughout the election after the leader is ${fault}`, async () => {
      await open();
      await lead(master);
      if (fault === 'killed') master.kill();
      else master.incarnation?.pause();
      for (let count = 0; count < 120; count += 1) {
        for (const machine of others) assert.equal(await check(machine), 'PONG; ready');
        await cluster.run(50);
      }
    });
  }

  it('fail at once when the quorum is killed, within 4.5 s when it goes silent, and pass when it returns', async () => {
    await open();
    const noQuorum = 'LOADING this node cannot reach a quorum; no_quorum';
    for (const machine of others) machine.kill();
    await cluster.run(100);
    assert.equal(await check(master), noQuorum);
    const [first = assert.fail()] = others;
    cluster.cut(first, [master]);
    first.start();
    await cluster.run(2_000);
    assert.equal(await check(first), 'LOADING this node is not ready; not_ready');
    cluster.world.network.heal();
    await cluster.until(() => first.serving !== undefined);
    assert.equal(await check(master), 'PONG; ready');
    first.incarnation?.pause();
    await cluster.run(4_500);
    assert.equal(await check(master), noQuorum);
  });

  it('show a drain in INFO only, and not on the last node that is left', async () => {
    await open();
    await cluster.drain(master, 60_000);
    assert.equal(await check(master), 'PONG; draining');
    for (const machine of others) await cluster.drain(machine, 60_000);
    await cluster.run(3_000);
    assert.equal(await check(await cluster.master()), 'PONG; ready');
  });
});
