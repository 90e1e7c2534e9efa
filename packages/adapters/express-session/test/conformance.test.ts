import assert from 'node:assert/strict';
import type { Client } from '@holdfast/client';
import { conformanceCases, type Store } from '@holdfast/store-conformance';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { HoldfastStore } from '../src/index.ts';

describe('HoldfastStore', () => {
  const nodes = useLocalCluster();

  for (const delayMs of [0, 20]) {
    describe(`whose cluster is ${delayMs} ms away`, () => {
      let client: Client;
      before(async () => {
        client = await nodes.cluster.distantClient(delayMs);
      });
      const storeOf = (prefix: string) => new HoldfastStore({ client, prefix }) as unknown as Store;

      it('waits for the round trip', async () => {
        await client.status();
        const startMs = performance.now();
        await client.store('far', 1);
        // Timers may be a millisecond early.
        assert.ok(performance.now() - startMs >= 2 * delayMs - 2);
      });

      for (const { name, run } of conformanceCases) {
        it(name, () => run(storeOf(`${delayMs}:`)));
      }
    });
  }

  it('conforms with sessions that are kept as text', async () => {
    const store = new HoldfastStore({ client: nodes.client, prefix: 'text:', format: 'json' });
    for (const { name, run } of conformanceCases) {
      await run(store as unknown as Store).catch((error: unknown) => {
        throw new Error(name, { cause: error });
      });
    }
  });

  it('conforms with a serializer that writes the same value differently each time', async () => {
    let salt = 0;
    const serializer = {
      stringify: (value: unknown) => `${++salt}|${JSON.stringify(value)}`,
      parse: (text: string) => JSON.parse(text.slice(text.indexOf('|') + 1)),
    };
    const store = new HoldfastStore({ client: nodes.client, prefix: 'serialized:', serializer });
    for (const { name, run } of conformanceCases) {
      await run(store as unknown as Store).catch((error: unknown) => {
        throw new Error(name, { cause: error });
      });
    }
  });
});
