import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';

describe('a leader that stops', () => {
  it('does not wait for a leadership transfer once its followers have gone', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    const { machine } = cluster.needLeader();
    const startMs = cluster.nowMs;
    for (const follower of cluster.followers) follower.machine.kill();
    void machine.stop();
    await cluster.until(() => machine.incarnation === undefined, 'the leader stops');
    assert.ok(cluster.nowMs - startMs < 500, `${cluster.nowMs - startMs} virtual ms`);
  });
});
