// Tier: short
import assert from 'node:assert/strict';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { ClusterTime } from '../src/identity/cluster-time.ts';
import { clientOf, closeAll, startNode } from './fake-node.ts';

describe('the time of the cluster', () => {
  afterEach(closeAll);

  it('advances from the reported time, and is corrected only as far as necessary', () => {
    let steadyMs = 5;
    const time = new ClusterTime(() => steadyMs);
    assert.equal(time.nowMs(), undefined);
    time.sample(1_000, 20);
    steadyMs += 100;
    assert.equal(time.nowMs(), 1_100);
    // Told at some moment of the last 50 ms: it is 1,080 to 1,130 now.
    time.sample(1_080, 50);
    assert.equal(time.nowMs(), 1_100);
    time.sample(1_120, 50);
    assert.equal(time.nowMs(), 1_120);
    time.sample(500, 50);
    assert.equal(time.nowMs(), 550);
  });

  it('is known from the first contact on, whatever the clock of this machine says', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    assert.equal(client.clusterNowMs(), undefined);
    await client.count();
    const passedMs = (client.clusterNowMs() ?? 0) - node.logTimeMs;
    assert.ok(passedMs >= 0 && passedMs < 60_000, `${passedMs}`);
  });

  it('is corrected by replies if the first node did not know it yet', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    const lastAccessedAt = node.logTimeMs - 3_600_000;
    node.decide = () => ({ answer: { ...metadata, lastAccessedAt } });
    await client.store('a', 1);
    const passedMs = (client.clusterNowMs() ?? 0) - lastAccessedAt;
    assert.ok(passedMs >= 0 && passedMs < 60_000, `${passedMs}`);
  });
});
