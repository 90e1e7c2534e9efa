import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';

/** The Python that has Debian's python3-redis, if any. */
const pythonProgram = ['python3', '/usr/bin/python3'].find(
  (program) => spawnSync(program, ['-c', 'import redis']).status === 0,
);

const python = `
import sys, time
from redis.sentinel import Sentinel
from redis.exceptions import ConnectionError
sentinel = Sentinel([('127.0.0.1', int(port)) for port in sys.argv[1:]], socket_timeout=5)
master = sentinel.master_for('mymaster', socket_timeout=5)
print(master.set('c', '1'), flush=True)
sys.stdin.readline()
for attempt in range(50):
    try:
        print(master.get('c').decode(), flush=True)
        break
    except ConnectionError:
        time.sleep(0.1)
`;

interface SentinelNode {
  readonly server: RedisNode;
  readonly sentinel: { readonly host: string; readonly port: number };
}

/** Unmodified clients that know the Sentinel ports of three nodes. The node that they use is stopped. */
describe('Sentinel clients fail over to another node', () => {
  const nodes: SentinelNode[] = [];
  let io: Redis;
  let nodeRedis: ReturnType<typeof createSentinel>;
  let listener: Wire;
  let farListener: Wire;
  let stoppedPort: number | undefined;
  let pythonClient: ChildProcess | undefined;
  let pythonLines: AsyncIterator<string> | undefined;

  before(async () => {
    for (let count = 0; count < 3; count += 1) nodes.push(await startNode(nodes[0]?.server.node.address, count));
    const client = nodes[0]?.server.node.client();
    while ((await client?.members())?.filter(({ role }) => role === 'voter').length !== 3) await sleep(50);

    const sentinels = nodes.map(({ sentinel }) => sentinel);
    farListener = new Wire(sentinels[2]?.port ?? 0);
    await farListener.send('SUBSCRIBE +switch-master\r\n', ':1\r\n');
    for (const { port } of sentinels) {
      const hasPeers = async () => (await new Wire(port).end('SENTINEL sentinels mymaster\r\n')).startsWith('*2');
      await until('it lists both peers', hasPeers, 20_000);
    }
    io = new Redis({ sentinels, name: 'mymaster', failoverDetector: true });
    io.on('error', () => {});
    await io.set('a', '1');
    nodeRedis = createSentinel({ name: 'mymaster', sentinelRootNodes: sentinels });
    nodeRedis.on('error', () => {});
    await nodeRedis.connect();
    await nodeRedis.set('b', '1');
    if (pythonProgram !== undefined) {
      const ports = sentinels.map(({ port }) => String(port));
      pythonClient = spawn(pythonProgram, ['-c', python, ...ports], { stdio: ['pipe', 'pipe', 'inherit'] });
      pythonLines = createInterface({ input: pythonClient.stdout as Readable })[Symbol.asyncIterator]();
      assert.equal((await pythonLines.next()).value, 'True');
    }
    assert.equal(io.stream.remotePort, nodes[0]?.server.port);
    stoppedPort = nodes[0]?.server.port;
    listener = new Wire(sentinels[0]?.port ?? 0);
    await listener.send('SUBSCRIBE +switch-master\r\nPSUBSCRIBE [-+]odown\r\n', ':2\r\n');
    await nodes.shift()?.server[Symbol.asyncDispose]();
  });
  after(async () => {
    io?.disconnect();
    nodeRedis?.destroy();
    pythonClient?.kill();
    await Promise.all(nodes.map(({ server }) => server[Symbol.asyncDispose]()));
  });

  it('ioredis', async () => {
    assert.equal(await io.get('a'), '1');
    assert.equal(await io.set('a', '2'), 'OK');
    assert.equal(io.stream.remotePort, nodes[0]?.server.port);
  });

  it('node-redis', async () => {
    const deadlineMs = performance.now() + 15_000;
    const read = async (): Promise<string | null> => {
      try {
        return await nodeRedis.get('b');
      } catch (error) {
        if (performance.now() > deadlineMs) throw error;
        await sleep(50);
        return read();
      }
    };
    assert.equal(await read(), '1');
  });

  it('redis-py', async function () {
    if (pythonLines === undefined) skip(this, 'requires Python with redis-py');
    pythonClient?.stdin?.end('\n');
    assert.equal((await pythonLines.next()).value, '1');
  });

  it('including those that follow +switch-master', async () => {
    const heard = await listener.rest();
    assert.ok(heard.includes(`mymaster 127.0.0.1 ${stoppedPort} 127.0.0.1 ${nodes[0]?.server.port}\r\n`), heard);
    assert.ok(heard.startsWith('*4\r\n$8\r\npmessage\r\n$9\r\n[-+]odown\r\n$6\r\n+odown\r\n'), heard);
  });

  it('which the other Sentinels announce, since a killed node cannot', async () => {
    // During the election either survivor may be the one in service, and further announcements may follow.
    const ports = nodes.map(({ server }) => server.port).join('|');
    const announcement = new RegExp(`mymaster 127.0.0.1 ${stoppedPort} 127.0.0.1 (${ports})\r\n`);
    await until('the switch is announced', async () => announcement.test(farListener.received), 20_000);
  });

  it('a drained node reports a peer that is in service', async () => {
    const [first, second] = nodes;
    assert.ok(first !== undefined && second !== undefined);
    const sentinel = new Redis({ ...second.sentinel, enableReadyCheck: false });
    try {
      await second.server.node.client().execute({ type: 'drain', nodeId: 3, forMs: 60_000 });
      const master = await sentinel.call('SENTINEL', 'get-master-addr-by-name', 'mymaster');
      assert.deepEqual(master, ['127.0.0.1', String(first.server.port)]);
      const peers = (await sentinel.call('SENTINEL', 'sentinels', 'mymaster')) as string[][];
      assert.ok(peers.some(([, name]) => name === `localhost:${first.sentinel.port}`));
    } finally {
      sentinel.disconnect();
    }
  });

  it('a node without a quorum closes its connections', async () => {
    const [first, second] = nodes;
    const connection = new Wire(first?.server.port ?? 0);
    await connection.send('PING\r\n', '\r\n');
    await second?.server[Symbol.asyncDispose]();
    nodes.pop();
    // Its clients ask a sentinel again only when their connection ends.
    assert.equal(await connection.rest(), '');
    assert.equal(await new Wire(first?.sentinel.port ?? 0).send('SENTINEL master mymaster\r\n', '\r\n'), '');
  });
});

async function startNode(member: string | undefined, number: number): Promise<SentinelNode> {
  const sentinel = { host: '127.0.0.1', port: await freePort() };
  const listen = `127.0.0.1:${await freePort()}`;
  const redis = {
    listen,
    advertise: listen,
    sentinel: `${sentinel.host}:${sentinel.port}`,
    sentinelAdvertise: `localhost:${sentinel.port}`,
  };
  const join = member === undefined ? [] : [member];
  return { server: await startRedisNode({ redis, join, name: `n${number + 1}` }), sentinel };
}
