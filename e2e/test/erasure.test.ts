/** After the runbook for an erasure request and the retention period, nothing returns the user's data. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { withThresholds } from '../../packages/base/src/index.ts';
import type { EmbeddedNode } from '../../packages/node/src/index.ts';
import { useRealNodes } from '../../test-kit/src/real-nodes.ts';
import { sleep } from '../../test-kit/src/waiting.ts';

const RETENTION_MS = 1_500;
const DAY_MS = 86_400_000;
const [USER, DEVICE, ADDRESS] = ['ann-4711', 'Phone-of-Ann', '192.0.2.77'];
const personal = new RegExp([USER, DEVICE, ADDRESS].join('|'));
const paths = [
  ...[`history?user=${USER}`, 'history?since=1d', `devices?user=${USER}`, `devices/history?user=${USER}`],
  ...['sessions?withData&db=all', 'stats', 'slowlog', 'cluster'],
  ...Array.from({ length: 12 }, (_, at) => `events?touches&fromRevision=${at + 1}`),
].map((path) => `/v1/${path}`);

/** Gives a stream the time to send its retained events. A timer alone would run out while a busy machine pauses the node. */
async function afterRoundTrips(redis: Redis): Promise<void> {
  for (let trip = 0; trip < 10; trip += 1) await Promise.all([redis.exists('absent'), sleep(10)]);
}

/** The routes and commands that return personal data. */
async function sources(node: EmbeddedNode, redis: Redis): Promise<string[]> {
  const texts = new Map<string, string>();
  const get = async (path: string): Promise<void> => {
    const response = await fetch(`http://${node.http}${path}`);
    assert.ok([200, 410].includes(response.status), `${path}: ${response.status}`);
    // A stream of events has no end.
    const reader = response.body?.getReader() ?? assert.fail();
    const canceled = path.includes('events') && afterRoundTrips(redis).then(() => reader.cancel());
    let text = '';
    for (let part = await reader.read(); !part.done; part = await reader.read()) text += Buffer.from(part.value);
    await canceled;
    // The history and the list of devices repeat the user that was asked for.
    texts.set(path.replace(/\?.*/, '') + texts.size, text.replace(`{"user":"${USER}"`, ''));
  };
  await Promise.all([...paths, '/metrics'].map(get));
  for (const line of ['SLOWLOG GET 500', 'INFO everything', 'CLIENT LIST', 'KEYS *', `SESSION.LIST ${USER} WITHVALUES`])
    texts.set(line, JSON.stringify(await redis.call(...(line.split(' ') as [string]))));
  const found = [...texts].filter(([, text]) => personal.test(text)).map(([name]) => name.replace(/\d+$/, ''));
  return [...new Set(found)].sort();
}

for (const backend of ['disk', 'memory']) {
  describe(`an erasure with --backend ${backend}`, () => {
    const listen = '127.0.0.1:0';
    const { directory, start, stopAll } = useRealNodes({
      ...{ listen, http: { listen }, redis: { listen }, backend, diskReserveBytes: 0 },
      ...{ historyRetentionMs: RETENTION_MS, slowlogThresholdMs: 0 },
    });

    it('is complete after the retention period, without further writes and after a restart', () =>
      withThresholds({ 'sessions.eventAgeMsMin': 0 }, async () => {
        const withNode = async (use: (node: EmbeddedNode, redis: Redis) => Promise<void>): Promise<void> => {
          const node = await start('n1');
          const redis = new Redis(`redis://${node.redis}`);
          await use(node, redis).finally(() => redis.disconnect());
          await stopAll();
        };
        await withNode(async (node, redis) => {
          const value = JSON.stringify({ address: ADDRESS });
          for (const key of ['shop:login:1', 'shop:login:2'])
            await redis.call('SESSION.CREATE', key, USER, value, 'PX', 60_000, 'DEVICE', DEVICE, 'ADDRESS', ADDRESS);
          await redis.call('SESSION.CHECK', 'shop:login:1', USER, 'PX', 600_000);
          const whileLoggedIn = await sources(node, redis);
          for (const name of ['/v1/sessions', '/v1/devices'])
            assert.ok(whileLoggedIn.includes(name), `${whileLoggedIn}`);
          await redis.call('SESSION.END', 'shop:login:2', 'REASON', `asked by ${USER}`);
          assert.equal(await node.client().deleteByUser(USER, { reason: 'erasure request' }), 1);
          const remaining = await sources(node, redis);
          assert.ok(
            remaining.every((name) => ['/v1/events', '/v1/history', '/v1/devices/history'].includes(name)),
            `${remaining}`,
          );
          await sleep(RETENTION_MS + 100);
          assert.deepEqual(await sources(node, redis), []);
        });
        await withNode(async (node, redis) => assert.deepEqual(await sources(node, redis), []));
      }));

    it('of the whole history lasts when the history is turned on again, and when the engine is rebuilt', () =>
      withThresholds({ 'sessions.eventAgeMsMin': 0 }, async () => {
        const withRetention = async <T>(
          historyRetentionMs: number,
          use: (node: EmbeddedNode, redis: Redis) => Promise<T>,
        ): Promise<T> => {
          const node = await start('n1', { historyRetentionMs });
          const redis = new Redis(`redis://${node.redis}`);
          const result = await use(node, redis).finally(() => redis.disconnect());
          await stopAll();
          return result;
        };
        const logInAndOut = async (node: EmbeddedNode, redis: Redis): Promise<string[]> => {
          await redis.call('SESSION.CREATE', 'shop:login:1', USER, '{}', 'PX', 60_000, 'DEVICE', DEVICE);
          await redis.call('SESSION.END', 'shop:login:1');
          return sources(node, redis);
        };
        const kept = await withRetention(DAY_MS, logInAndOut);
        for (const name of ['/v1/events', '/v1/history']) assert.ok(kept.includes(name), `${kept}`);
        assert.deepEqual(await withRetention(0, sources), []);
        assert.deepEqual(await withRetention(DAY_MS, sources), []);
        await withRetention(0, logInAndOut);
        assert.deepEqual(await withRetention(DAY_MS, sources), []);
        const loseEngine = () => rm(join(directory, 'n1', 'engine'), { recursive: true, force: true });
        await loseEngine();
        assert.deepEqual(await withRetention(DAY_MS, sources), []);
        await withRetention(DAY_MS, logInAndOut);
        await loseEngine();
        const { items } = await withRetention(DAY_MS, (node) => node.client().endedSessions(USER));
        assert.equal(items.length, 1, 'the later ending is replayed');
      }));
  });
}
