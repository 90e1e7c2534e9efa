import assert from 'node:assert/strict';
import type { Client } from '@holdfast/client';
import { createStorage } from 'unstorage';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { SlowClient } from '../../../../test-kit/src/stores/slow-client.ts';
import { connectedIo } from '../../../cli/test/properties/commands.ts';
import { holdfastDriver } from '../src/index.ts';
import { driverSuite } from './driver-suite.ts';

describe('unstorage over three nodes', () => {
  const nodes = useLocalCluster();
  driverSuite(() => nodes.client);

  it('has no final logouts, as its README says', async () => {
    const storage = createStorage({ driver: holdfastDriver({ client: nodes.client, prefix: 'logins:' }) });
    const session = { user: '42', userId: '42' };
    await storage.setItem('session', session);
    await storage.removeItem('session');
    await storage.setItem('session', session);
    const { exitCode, stdout } = await connectedIo().run([
      'delete',
      '--user',
      '42',
      '--node',
      nodes.cluster.addresses.join(),
    ]);
    assert.deepEqual([exitCode, stdout], [10, '0\n']);
    assert.deepEqual(await storage.getItem('session'), session);
  });

  it('lists and clears everything, although that takes longer than the timeout', async () => {
    const client = new SlowClient('unstorage:');
    const storage = createStorage({ driver: holdfastDriver({ client, timeoutMs: 50 }) });
    assert.equal((await storage.getKeys()).length, 10);
    await storage.clear();
    assert.equal(client.ids.size, 0);
  });

  it('exposes the client that it was given', () => {
    const given: Client = nodes.client;
    const client: Client | undefined = holdfastDriver({ client: given }).getInstance?.();
    assert.equal(client, given);
  });

  describe('with unusual keys, values and clocks', () => {
    it('works when loaded by name with nodes, as in Nitro, and closes its own client', async () => {
      // Nitro imports the default export of the package that is named, and calls it with the options.
      const { default: driver } = await import('../src/index.ts');
      const storage = createStorage({ driver: driver({ nodes: nodes.cluster.addresses, prefix: 'nitro:' }) });
      await storage.setItem('a', { b: 1 });
      assert.deepEqual(await storage.getItem('a'), { b: 1 });
      await storage.dispose();
      await assert.rejects(storage.getItem('a'), /the client (is|was) closed/);
      assert.equal((await nodes.client.get('nitro:a'))?.data, '{"b":1}');
    });

    it('stores, lists and clears a key of 600 characters', async () => {
      const driver = holdfastDriver({ client: nodes.client, prefix: 'long:' });
      const storage = createStorage({ driver });
      const folder = 'f'.repeat(600);
      const keys = ['short', `${folder}:a`, `${folder}:b`, `${folder}2:a`];
      for (const key of keys) await storage.setItem(key, key);
      await storage.setItemRaw(`${folder}:a`, new Uint8Array([1, 2]));
      assert.deepEqual((await storage.getKeys()).sort(), [...keys].sort());
      assert.deepEqual((await storage.getKeys(folder)).sort(), keys.slice(1, 3));
      assert.deepEqual(new Uint8Array((await storage.getItemRaw(`${folder}:a`)) ?? []), new Uint8Array([1, 2]));
      await driver.clear?.(`${folder}:`, {});
      assert.deepEqual((await storage.getKeys()).sort(), [keys[3], keys[0]]);
      await storage.removeItem(`${folder}2:a`);
      assert.deepEqual(await storage.getKeys(), ['short']);
    });

    it('returns exactly the bytes of a Float64Array from setItemRaw', async () => {
      const driver = holdfastDriver({ client: nodes.client, prefix: 'raw:' });
      const numbers = Float64Array.of(1, 2, 3).subarray(1);
      await driver.setItemRaw?.('a', numbers, {});
      const bytes = (await driver.getItemRaw?.('a', {})) as Buffer;
      assert.deepEqual([bytes.length, bytes.readDoubleLE(0), bytes.readDoubleLE(8)], [16, 2, 3]);
    });

    it('reports the remaining seconds in getMeta although the local clock is hours off', async () => {
      const driver = holdfastDriver({ client: nodes.client, prefix: 'clock:' });
      await driver.setItem?.('k', 'v', { ttl: 600 });
      const { now } = Date;
      Date.now = () => now() + 7_200_000;
      try {
        assert.ok(Math.abs(Number((await driver.getMeta?.('k', {}))?.ttl) - 600) < 30);
      } finally {
        Date.now = now;
      }
    });
  });
});
