import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { isShed } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { ClientProcess, type Outcome, outcomeOf } from '../src/workload/native-client.ts';

describe('a large write that is resent to another node, and gets no turn there', () => {
  /** Increments a counter through a node that then loses the client's `requests` or `replies` until the call has ended. */
  function increment(lost: 'requests' | 'replies'): Promise<{ outcome: Outcome<unknown>; count: number | undefined }> {
    return withThresholds({ 'frontend.admissionBytes': 16_384 }, async () => {
      const cluster = await new ScriptedCluster().grow(3);
      const { world } = cluster;
      const first = cluster.needLeader().machine;
      const { client } = new ClientProcess(world, [first], undefined, undefined, false);
      await cluster.complete(client.store('large', { count: 0, padding: 'v'.repeat(20_000) }));
      await cluster.converge();
      for (const { machine } of cluster.followers) {
        const endless = { sizeBytes: 20_000, costMs: () => 0, start() {}, refuse() {} };
        cluster.requester(machine).service.fairQueue.add(endless);
      }
      if (lost === 'requests') world.network.setLink('client', first.name, 'stalled');
      else world.network.setLink(first.name, 'client', 'stalled');
      const outcome = await cluster.complete(
        outcomeOf(client.increment('large', 'count').then((result) => result?.value)),
      );
      cluster.heal();
      await cluster.run(2_000);
      return { outcome, count: (await cluster.complete(client.get<{ count: number }>('large')))?.data.count };
    });
  }

  it('is refused, and its delayed first attempt has no effect', async () => {
    const { outcome, count } = await increment('requests');
    assert.ok(!outcome.ok && isShed(outcome.failure), JSON.stringify(outcome));
    assert.equal(count, 0);
  });

  it('succeeds with the result of its first attempt, if that was applied', async () => {
    assert.deepEqual(await increment('replies'), { outcome: { ok: true, answer: 1 }, count: 1 });
  });
});
