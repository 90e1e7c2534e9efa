import assert from 'node:assert/strict';
import { isRequestError, RequestError } from '@holdfast/protocol';
import { Keyv } from 'keyv';
import { Keyv as Keyv6 } from 'keyv6';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { SlowClient } from '../../../../test-kit/src/stores/slow-client.ts';
import { connectedIo } from '../../../cli/test/properties/commands.ts';
import { throughOutage } from '../../key-store/test/outage.ts';
import { Keyv5Holdfast, Keyv6Holdfast } from '../src/index.ts';
import { keyvSuite } from './keyv-suite.ts';

describe('Keyv over three nodes', () => {
  const nodes = useLocalCluster();
  keyvSuite(() => nodes.client);

  it('has no final logouts, as its README says', async () => {
    const keyv = new Keyv({ store: new Keyv5Holdfast({ client: nodes.client }), namespace: 'logins' });
    const session = { user: '42', userId: '42' };
    await keyv.set('session', session);
    await keyv.delete('session');
    await keyv.set('session', session);
    const { exitCode, stdout } = await connectedIo().run([
      'delete',
      '--user',
      '42',
      '--node',
      nodes.cluster.addresses.join(),
    ]);
    assert.deepEqual([exitCode, stdout], [10, '0\n']);
    assert.deepEqual(await keyv.get('session'), session);
  });

  it('clears everything, although that takes longer than the timeout', async () => {
    const client = new SlowClient('keyv:keyv:');
    await new Keyv({ store: new Keyv5Holdfast({ client, timeoutMs: 50 }) }).clear();
    assert.equal(client.ids.size, 0);
  });

  it('reports a clear that fails partway', async () => {
    const client = new SlowClient('keyv:');
    client.failingPage = 2;
    const store = new Keyv5Holdfast({ client });
    await assert.rejects(store.clear(), (error) => error instanceof RequestError && error.code === 'TIMEOUT');
  });

  it('does not clear other Redis databases when its prefix is empty', async () => {
    await Promise.all(['key', '\u00101:key'].map((id) => nodes.client.store(id, 1)));
    await new Keyv5Holdfast({ client: nodes.client, prefix: '' }).clear();
    assert.equal(await nodes.client.get('key'), undefined);
    assert.equal((await nodes.client.take('\u00101:key'))?.data, 1);
  });

  describe('with unusual keys, clock skew and outages', () => {
    const long = 'ä'.repeat(300);

    it('stores and iterates a key of 600 bytes, and clears it only with its own namespace', async () => {
      const [one, two] = ['one', long].map((namespace) => {
        return new Keyv({ store: new Keyv5Holdfast({ client: nodes.client, prefix: 'long:' }), namespace });
      });
      for (const keyv of [one!, two!]) {
        assert.equal(await keyv.set(`${long}1`, 1, 60_000), true);
        assert.equal(await keyv.set(`${long}2`, 2), true);
        assert.deepEqual(await keyv.get([`${long}1`, `${long}2`, `${long}3`]), [1, 2, undefined]);
        const keys: unknown[] = [];
        for await (const [key] of keyv.iterator!({})) keys.push(key);
        assert.deepEqual(keys.sort(), [`${long}1`, `${long}2`]);
      }
      await two!.clear();
      assert.deepEqual(await two!.get([`${long}1`, `${long}2`]), [undefined, undefined]);
      assert.deepEqual([await one!.delete(`${long}1`), await one!.has(`${long}1`)], [true, false]);
      assert.equal(await one!.get(`${long}2`), 2);
    });

    it('keeps what is set after an unawaited clear, and finds nothing from before it', async () => {
      // As cache-manager does it with `nonBlocking`.
      const keyv = new Keyv({ store: new Keyv5Holdfast({ client: nodes.client, prefix: 'clear:' }) });
      await keyv.set('old', 1);
      const cleared = keyv.clear();
      const set = keyv.set('new', 2);
      assert.deepEqual([await keyv.get('old'), await set, await cleared], [undefined, true, undefined]);
      assert.equal(await keyv.get('new'), 2);
    });

    it('stores and returns a key that is cut in the middle of an emoji', async () => {
      const keyv = new Keyv({ store: new Keyv5Holdfast({ client: nodes.client, prefix: 'cut:' }) });
      const key = 'search 🎉'.slice(0, 8);
      assert.equal(await keyv.set(key, 1), true);
      for await (const entry of keyv.iterator!({})) assert.deepEqual(entry, [key, 1]);
      assert.equal(await keyv.get(key), 1);
    });

    it('reads the values of others and deletes none if its clock is hours ahead', async () => {
      const options = { client: nodes.client, prefix: 'clocks:' };
      const [five, six] = [
        new Keyv({ store: new Keyv5Holdfast(options), namespace: '5' }),
        new Keyv6({ store: new Keyv6Holdfast(options), namespace: '6' }),
      ];
      await Promise.all([five.set('k', 5, 60_000), six.set('k', 6, 60_000)]);
      const { now } = Date;
      Date.now = () => now() + 7_200_000;
      try {
        assert.deepEqual([await five.get('k'), await six.get('k')], [5, 6]);
      } finally {
        Date.now = now;
      }
      assert.deepEqual([await five.get('k'), await six.get('k')], [5, 6]);
    });

    it('emits `error` for a get during an outage in Keyv 5 and 6, and finds the value afterwards', async () => {
      const options = { client: nodes.client, prefix: 'away:' };
      await new Keyv({ store: new Keyv5Holdfast(options) }).set('k', 5);
      await new Keyv6({ store: new Keyv6Holdfast(options) }).set('k', 6);
      const hasty = { ...options, timeoutMs: 150 };
      const errors: unknown[] = [];
      const [five, six] = [
        new Keyv({ store: new Keyv5Holdfast(hasty) }),
        new Keyv6({ store: new Keyv6Holdfast(hasty) }),
      ];
      for (const keyv of [five, six]) keyv.on('error', (error: unknown) => errors.push(isRequestError(error)));
      const values = await throughOutage(nodes.cluster, async () => [await five.get('k'), await six.get('k')]);
      assert.ok(values.length > 1);
      assert.deepEqual(values, Array(values.length).fill([undefined, undefined]));
      assert.deepEqual(errors, Array(values.length * 2).fill(true));
      assert.equal(await new Keyv({ store: new Keyv5Holdfast(options) }).get('k'), 5);
      assert.equal(await new Keyv6({ store: new Keyv6Holdfast(options) }).get('k'), 6);
    });
  });
});
