import assert from 'node:assert/strict';
import { expiries } from '../src/expiries.ts';

describe('a watcher of a cluster of processes', function () {
  this.timeout(120_000);

  it('is told of every expiry once, through any node, also when the leader dies meanwhile', async () => {
    const { watchers, sameOrder } = await expiries(1_000);
    assert.equal(watchers.length, 3);
    for (const { told, twice, wrongData } of watchers) assert.deepEqual([told, twice, wrongData], [1_000, 0, 0]);
    // One stopped and went on all the time.
    const resumptions = watchers.map((watcher) => watcher.resumptions);
    assert.ok(
      resumptions.every((count, i) => (i < 2 ? count === 0 : count >= 20)),
      `${resumptions}`,
    );
    assert.ok(sameOrder);
  });
});
