// Tier: short
import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../../test-kit/src/scripted-cluster.ts';
import { ClientProcess } from '../../../simulation/src/workload/native-client.ts';
import { KeyStore } from '../src/index.ts';

describe("a key store's clear", () => {
  for (const length of [10, 500, 600])
    it(`is not undone by a delayed put, and keeps other keys, with a prefix of ${length} bytes`, async () => {
      const cluster = await new ScriptedCluster().grow(3);
      const { machine } = cluster.followers[0] ?? assert.fail();
      const { client } = new ClientProcess(cluster.world, [machine], undefined, undefined, false);
      const start = 'k'.repeat(length);
      const other = `${start.slice(0, -1)}x`;
      const store = new KeyStore({ client, timeoutMs: 10_000 }, '');
      await cluster.complete(store.put(other, 1));
      cluster.world.network.setLink('client', machine.name, 'stalled');
      const put = new KeyStore({ client, timeoutMs: 200 }, '').put(`${start}a`, 1);
      await assert.rejects(cluster.complete(put), { code: 'OUTCOME_UNKNOWN' });
      await cluster.complete(store.clear(start));
      cluster.heal();
      await cluster.run(2_000);
      assert.deepEqual(await cluster.complete(store.keys()), [other]);
    });
});
