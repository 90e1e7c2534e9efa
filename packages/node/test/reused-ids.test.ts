import assert from 'node:assert/strict';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { connectRedis } from '../../simulation/src/redis/simulated-socket.ts';

describe('an application that reuses the ID of a deleted session', () => {
  const KEY = 'sess:s3cr3t';
  let cluster: ScriptedCluster;

  const setPolicy = (stayDeletedMs: number) => {
    const policy = { type: 'set-policy', pattern: 'sess:*', db: 0, stayDeletedMs, touchAfterPercent: 1 } as const;
    return cluster.complete(cluster.requester(cluster.needLeader().machine).execute(policy));
  };
  const send = (...words: string[]) => cluster.complete(connectRedis(cluster.needLeader().machine).send(...words));
  const findingsOf = ({ internals }: ScriptedNode) =>
    internals.observation.overview().checks?.find(({ name }) => name === 'policies')?.findings;
  const logOf = ({ log }: ScriptedNode) => log.filter((line) => line.includes('policy'));
  /** Deletes the key, and saves it again after each of these pauses. */
  const saveAfterLogout = async (key: string, pausesMs: readonly number[]) => {
    await send('SET', key, 'ann');
    await send('DEL', key);
    for (const pauseMs of pausesMs) {
      await cluster.run(pauseMs);
      await send('SET', key, 'ann');
    }
    await cluster.run(2_000);
  };

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true, tickMs: 500 }).grow(3);
    await setPolicy(3_600_000);
    await cluster.run(1_000);
  });

  it('is reported by every node after three logins in 40 s, with a remedy and without the ID', async () => {
    await saveAfterLogout(KEY, [0, 20_000, 20_000]);
    const remedy = "holdfast policy set 'sess:*' --stay-deleted 1s --touch-after 1%";
    for (const node of cluster.live) {
      assert.deepEqual(
        findingsOf(node)?.map(({ code, level, command }) => [code, level, command]),
        [['policy-late-drops', 'warning', remedy]],
      );
      assert.ok(logOf(node)[0]?.endsWith(remedy), node.log.join('\n'));
      assert.doesNotMatch(JSON.stringify([findingsOf(node), node.log]), /s3cr3t/);
    }

    await send('SET', KEY, 'ann');
    await cluster.run(2_000);
    const [follower = assert.fail()] = cluster.followers;
    assert.equal(logOf(follower).length, 1, 'the log limits repetitions');
    await cluster.reboot(follower);
    await cluster.converge();
    await cluster.run(3_000);
    assert.equal(findingsOf(follower)?.length, 1, 'the node has replayed the drops');
    assert.deepEqual(logOf(follower), []);

    await setPolicy(1_000);
    await send('SET', KEY, 'ann');
    assert.equal(await send('GET', KEY), 'ann');
    // In the second half of the policy's time, this drop counts as late.
    await saveAfterLogout(KEY, [700]);
    assert.equal(await send('GET', KEY), null);
    assert.deepEqual(cluster.live.flatMap(findingsOf), []);
    await setPolicy(3_600_000);
    await cluster.run(2_000);
    assert.deepEqual([cluster.live.flatMap(findingsOf), logOf(follower)], [[], []]);
  });

  it('is not suspected because of busy requests and one slow upload at a logout', async () => {
    await saveAfterLogout('sess:1', [0, 10, 10, 100, 500, 1_000, 2_000, 40_000]);
    await saveAfterLogout('sess:2', [0, 10]);
    assert.deepEqual([cluster.live.flatMap(findingsOf), cluster.live.flatMap(logOf)], [[], []]);
  });
});
