import assert from 'node:assert/strict';
import { MemberCluster } from './member-cluster.ts';

describe('a node without a majority', () => {
  it('two of three nodes die: the third says once who is missing, and once that there is a majority again', async () => {
    const cluster = await MemberCluster.start(3);
    const third = cluster.machine('n3');
    const told = () => third.log.filter((line) => line.startsWith('quorum'));
    await cluster.kill('n1', 'n2');
    await cluster.clock.pass(10_000);
    assert.equal(told().length, 1, third.log.join('\n'));
    assert.match(told()[0] ?? '', /quorum lost.* refused.* unreachable: n1 \(n1:7400\), n2 \(n2:7400\)/);
    await cluster.start('n1', 'n1:7400');
    await cluster.serve('n1');
    await cluster.clock.pass(5_000);
    assert.equal(told().length, 2, third.log.join('\n'));
    assert.match(told()[1] ?? '', /quorum restored after 1\d s; the leader is n[13]/);
    await cluster.stop();
  });
});
