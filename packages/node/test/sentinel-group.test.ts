import assert from 'node:assert/strict';
import { MasterNames } from '@holdfast/redis';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { SentinelGroup } from '../src/gateways/sentinel-group.ts';

describe('a Sentinel whose peers run 0.2.0', () => {
  it('chooses a master without their opinion, and tracks the nodes that name themselves', async () => {
    const clock = new ManualClock();
    let redis: string | null = 'n1:6379';
    let linked = [2, 3];
    const group = new SentinelGroup({
      clock,
      log: () => {},
      selfNodeId: 1,
      queries: { handle: () => {}, ask: async (id) => ({ redis: `n${id}:6379`, sentinel: `n${id}:26379` }) as never },
      voters: () => [1, 2, 3],
      linked: () => linked,
      own: {
        masterNames: new MasterNames(),
        endpoints: () => ({ redis, sentinel: 'n1:26379' }),
        refreshSentinel: () => {},
        onWithdrawn: () => {},
      },
    });
    group.start();
    await clock.pass(200);
    assert.deepEqual(group.topology().masters, ['n1:6379', 'n2:6379', 'n3:6379']);
    redis = null;
    assert.deepEqual(group.topology().masters, ['n2:6379', 'n3:6379']);
    linked = [3];
    assert.deepEqual(group.topology(), { masters: ['n3:6379'], sentinels: ['n3:26379'] });
    group.close();
  });
});
