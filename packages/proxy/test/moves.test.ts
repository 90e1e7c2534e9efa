import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withThresholds } from '@holdfast/base';
import { type BackupClient, createBackup } from '../../backup/src/index.ts';
import { type TestProxy, until, useCluster } from './test-cluster.ts';

describe('clients of a node that is drained', () => {
  const cluster = useCluster(3);
  const password = cluster.rootSecret;

  async function drainFirstNode(forMs: number): Promise<void> {
    await cluster.root.execute({ type: 'drain', nodeId: 1, forMs });
  }
  afterEach(() => drainFirstNode(0));

  async function readsFromFirstNode({ proxy, network }: TestProxy): Promise<boolean> {
    let readFrom: string | undefined;
    network.intercept = (frame, deliver, address) => {
      if (frame.includes('whereabouts')) readFrom = address;
      deliver();
    };
    await proxy.upstreams.some?.request({ type: 'redis-get', ids: ['whereabouts'], isPipeline: false });
    return (readFrom ?? assert.fail('no read was sent')) === cluster.addresses[0];
  }

  it('move under load: counters stay exact, a watch misses nothing, and a backup completes on its node', async () => {
    const client = cluster.client(password);
    const proxy = await cluster.addProxy({ nodes: cluster.addresses });
    const redis = proxy.connect({ password });
    await redis.ping();
    await client.store('ballast', randomBytes(100_000));
    await using watch = client.watch({ id: 'native' });
    await watch.begin();
    let [count, isOver] = [0, false];
    const load = async (): Promise<void> => {
      for (; !isOver; count += 3) {
        const expected = [count + 1, count + 2, count + 3];
        const native = expected.map(async () => (await client.increment('native', 'n', { create: true }))?.value);
        const events = expected.map(async () => (await watch.next()).value?.revision);
        const values = await Promise.all([...native, ...expected.map(() => redis.incr('proxied'))]);
        assert.deepEqual(values, [...expected, ...expected]);
        assert.equal((await Promise.all(events)).at(-1), (await client.get('native'))?.metadata.revision);
      }
    };
    const move = async (): Promise<void> => {
      await drainFirstNode(60_000);
      await until(
        'both have moved',
        async () => client.knownNodes[0] !== cluster.addresses[0] && !(await readsFromFirstNode(proxy)),
      );
      const countAtMove = count;
      await until('the load goes on', () => count > countAtMove + 6);
    };
    let begins = 0;
    const execute = async (request: Parameters<BackupClient['execute']>[0]): Promise<unknown> => {
      const response = await client.execute(request);
      if (request.type === 'backup-begin' && ++begins === 1) await move();
      return response;
    };
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-moves-'));
    const backup = createBackup({ execute } as BackupClient, directory).finally(() => {
      isOver = true;
      return rm(directory, { recursive: true });
    });
    await Promise.all([load(), backup]);
    assert.equal(begins, 1);
  });

  it('learn of the drain when they connect, and return when it has expired', () =>
    withThresholds({ 'client.balanceMs': 200 }, async () => {
      await drainFirstNode(60_000);
      const proxy = await cluster.addProxy({ nodes: cluster.addresses.slice(0, 1), spread: true });
      await proxy.connect({ password }).get('key');
      await until('the proxy has left', async () => !(await readsFromFirstNode(proxy)));
      await drainFirstNode(100);
      await until('the proxy is back', () => readsFromFirstNode(proxy));
    }));
});
