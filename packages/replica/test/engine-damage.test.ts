import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { get, store, TestClient } from './test-client.ts';

const blocks = { from: Uint8Array.of(0xff, 0xfe), to: Uint8Array.of(0xff, 0xff), limit: 1_000, sizeBytesMax: 1e9 };

describe('a replica whose engine has lost data while it runs', () => {
  /** Node 3 has taken over a state, and holds nothing of it in memory. Its engine then loses all blocks. */
  async function begin() {
    const cluster = await new ScriptedCluster({
      seed: 4,
      logKeepBytes: 65_536,
      logSegmentBytes: 16_384,
      blockBytes: 8_192,
    }).grow(3);
    const client = new TestClient(cluster);
    const lagging = cluster.node(3);
    const { counts } = cluster.world;
    lagging.machine.crash();
    await client.trimLog(cluster.needLeader(), lagging.stored.log.lastIndex() + 1);
    const { statesSent } = counts;
    await cluster.boot(lagging);
    await cluster.converge();
    assert.equal(counts.statesSent, statesSent + 1);
    const { engine } = lagging.stored;
    const view = engine.snapshot();
    const pairs = await view.read(blocks);
    await view.release();
    assert.ok(pairs.length >= 10);
    lagging.machine.damageEngine(() => void engine.write(pairs.map(({ key }) => ({ type: 'del', key }))));
    await cluster.run(0);
    return { cluster, client };
  }

  /** Whatever it was asked: it has stopped, for the engine to be built anew. */
  async function assertStopped(cluster: ScriptedCluster): Promise<void> {
    await cluster.until(() => cluster.failures.length > 0, 'it stops');
    const failures = cluster.failures.splice(0).map(({ nodeId, error }) => [nodeId, 'code' in error && error.code]);
    assert.deepEqual(failures, [[3, 'ENGINE_DAMAGED']]);
  }

  for (const [how, query] of [
    ['read', get('s1')],
    ['stale read', { type: 'get', id: 's1', stale: true }],
    ['list', { type: 'list', filter: {}, limit: 10, cursor: null, withData: true }],
    ['backup', { type: 'backup-begin', since: null }],
  ] as const) {
    it(`answers a ${how} with NOT_READY, and stops`, async () => {
      const { cluster, client } = await begin();
      let outcome = await client.query(cluster.node(3), query);
      for (let number = 0; outcome.ok; number += 1) {
        const { backupId } = outcome.answer as { backupId: string };
        outcome = await client.query(cluster.node(3), { type: 'backup-read', backupId, number });
      }
      assert.equal(outcome.failure.code, 'NOT_READY');
      await assertStopped(cluster);
    });
  }

  it('does not apply a write that needs them, and stops', async () => {
    const { cluster, client } = await begin();
    await client.write(cluster.needLeader(), store('s1', 'x'));
    await assertStopped(cluster);
  });
});
