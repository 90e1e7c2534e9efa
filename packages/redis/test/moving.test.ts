import assert from 'node:assert/strict';
import { Redis } from 'ioredis6';
import { createClient } from 'redis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';

const OPT_IN = 'CLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type';

async function connected({ port }: RedisNode, ...lines: string[]): Promise<Wire> {
  const wire = new Wire(port);
  await wire.send([...lines, 'ECHO ready', ''].join('\r\n'), 'ready\r\n');
  return wire;
}

describe('a node that is stopped', () => {
  it('moves clients that know only its address to a node that advertises one, and no request fails', async () => {
    const address = `127.0.0.1:${await freePort()}`;
    await using unadvertised = await startRedisNode();
    const join = [unadvertised.node.address];
    await using target = await startRedisNode({ join, redis: { listen: address, advertise: address } });
    await using leaving = await startRedisNode({ join });
    // A node offers only the peers that it is connected to, and it can start before it has reached the other follower.
    const probe = await connected(target);
    await probe.send('SUBSCRIBE probe\r\n', ':1\r\n');
    const seesProbe = async () => (await new Wire(leaving.port).end('PUBSUB NUMSUB probe\r\n')).endsWith(':1\r\n');
    await until('the followers are connected', seesProbe);
    probe.close();
    const url = `redis://${leaving.node.redis}/2`;
    const io = new Redis(url, { retryStrategy: () => null });
    const nodeRedis = await createClient({ url, socket: { reconnectStrategy: false } }).connect();
    const blocked = io.duplicate();
    const popping = blocked.blpop('jobs', 0);
    const balanced = await connected(leaving, 'HELLO 3', `${OPT_IN} none`);
    const staying = await Promise.all([
      connected(leaving, 'HELLO 3'),
      connected(leaving, 'HELLO 3', `${OPT_IN} internal-ip`, 'CLIENT NO-TOUCH ON'),
      ...['HELLO 2', 'SELECT 1', 'SUBSCRIBE a', 'WATCH a', 'CLIENT MAINT_NOTIFICATIONS OFF'].map((line) =>
        connected(leaving, 'HELLO 3', `${OPT_IN} internal-ip`, line),
      ),
    ]);
    let isStopped = false;
    const counts = [0, 0];
    const counting = [() => io.incr('io'), () => nodeRedis.incr('node')].map(async (increment, i) => {
      for (let count = 1, left = 3; left > 0; count += 1, left -= isStopped ? 1 : 0) {
        assert.equal(await increment(), count);
        counts[i] = count;
      }
    });
    const stop = async (): Promise<void> => {
      await until('both count', async () => counts.every((count) => count > 0));
      await until('one is blocked', async () => (await io.info('clients')).includes('blocked_clients:1'));
      const stopped = leaving.node.stop();
      assert.match(await balanced.send('', '_\r\n'), /^>4\r\n\$6\r\nMOVING\r\n:\d+\r\n:2\r\n_\r\n$/);
      balanced.close();
      await stopped;
      isStopped = true;
    };
    try {
      await Promise.all([...counting, stop()]);
      assert.equal((await nodeRedis.clientInfo()).laddr, address);
      assert.equal(`127.0.0.1:${io.stream.remotePort}`, address);
      assert.equal(await popping, null);
      assert.equal(`127.0.0.1:${blocked.stream.remotePort}`, address);
      for (const wire of staying) assert.equal(await wire.rest(), '');
    } finally {
      io.disconnect();
      blocked.disconnect();
      nodeRedis.destroy();
    }
  });

  it('does not send a client without a password to another machine', async () => {
    const token = Buffer.from('a-secret-of-the-cluster');
    await using far = await startRedisNode({ token, redis: { listen: '127.0.0.1:0', advertise: 'n1.invalid:6379' } });
    await using leaving = await startRedisNode({ token, auth: 'remote', join: [far.node.address] });
    const without = await connected(leaving, 'HELLO 3', `${OPT_IN} internal-ip`);
    const withPassword = await connected(leaving, `HELLO 3 AUTH default ${token}`, `${OPT_IN} internal-ip`);
    const stopped = leaving.node.stop();
    assert.equal(await without.rest(), '');
    assert.match(await withPassword.send('', '6379\r\n'), /MOVING.*n1\.invalid:6379/s);
    withPassword.close();
    await stopped;
  });
});
