// Tier: release
/** `deploy/haproxy.cfg` in front of real nodes. `npm run prove -- applications` adds applications and faults. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { freePort } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { SecuredCluster } from '../src/access/secured-cluster.ts';
import { Program } from '../src/program.ts';

describe('the configuration for HAProxy', () => {
  it('sends no new connection to a drained node, and keeps those of the sticky port on one node', async function () {
    if (spawnSync('haproxy', ['-v']).status !== 0) skip(this, 'requires haproxy');
    await using cluster = await SecuredCluster.create();
    for (let count = 0; count < 3; count += 1) await cluster.add();
    const [balanced, sticky] = [await freePort(), await freePort()];
    const redisPorts = cluster.nodes.map(({ redisPort }) => redisPort);
    const file = join(cluster.directory, 'haproxy.cfg');
    const shipped = await readFile(new URL('../../deploy/haproxy.cfg', import.meta.url), 'utf8');
    await writeFile(
      file,
      shipped
        .replace('127.0.0.1:6379', `127.0.0.1:${balanced}`)
        .replace('127.0.0.1:6380', `127.0.0.1:${sticky}`)
        .replaceAll(/n(\d):6379/g, (_, number) => `127.0.0.1:${redisPorts[number - 1]}`),
    );
    const token = (await cluster.run('token', 'create', 'haproxy', '--role', 'monitor')).trim();
    const env = { ...process.env, HOLDFAST_MONITOR_TOKEN: token };
    await using haproxy = new Program(['haproxy', '-f', file], { env });

    const connections: Redis[] = [];
    using _ = { [Symbol.dispose]: () => connections.map((redis) => redis.disconnect()) };
    /** Opens a connection, and leaves it open. @returns the Redis port of the node that it reaches, or NaN */
    const reach = async (port: number): Promise<number> => {
      const redis = new Redis(port, '127.0.0.1', { password: cluster.root, retryStrategy: null }).on('error', () => {});
      connections.push(redis);
      return Number(/^tcp_port:(\d+)/m.exec(await redis.info('server').catch(() => ''))?.[1]);
    };
    const reachSix = async (port: number): Promise<number[]> => [
      ...new Set(await Promise.all(Array.from({ length: 6 }, () => reach(port)))),
    ];
    const drained = await haproxy.until(() => reach(sticky), 30_000, 100);
    const earlier = connections.at(-1);
    await cluster.run('drain', `n${redisPorts.indexOf(drained) + 1}`);

    const others = redisPorts.filter((port) => port !== drained);
    for (const [name, port, count] of [
      ['balanced', balanced, 2],
      ['sticky', sticky, 1],
    ] as const) {
      const hasMoved = async (): Promise<boolean> => {
        const reached = await reachSix(port);
        return reached.length === count && reached.every((one) => others.includes(one));
      };
      await until(`the ${name} port avoids the drained node`, hasMoved, 15_000, 500);
    }
    assert.equal(earlier?.status, 'end', 'a connection of the sticky port stayed behind');
  });
});
