/** Members that come back under other addresses, in virtual time. */
import assert from 'node:assert/strict';
import { MemberCluster } from './member-cluster.ts';

type Start = readonly [name: string, address: string, ...join: string[]];

describe('members that moved', () => {
  let cluster: MemberCluster;
  afterEach(() => cluster.stop());

  /** Stops all, and starts them so, one after the other. */
  async function moveTo(...starts: readonly Start[]): Promise<void> {
    await cluster.kill(...cluster.running.map(({ name }) => name));
    for (const [name, address, ...join] of starts) {
      await cluster.start(name, address, { join });
      await cluster.clock.pass(700);
    }
    await cluster.serve(...starts.map(([name]) => name));
  }

  it('three nodes find each other again, however many moved, in any order of starts', async () => {
    cluster = await MemberCluster.start(3);
    // All new; two are told of the one that starts last, by its address and by a name that stands for all.
    await moveTo(['n2', 'b:1', 'a:1'], ['n3', 'c:1', 'all:7400'], ['n1', 'a:1']);
    // One address is still right: nobody is told anything.
    await moveTo(['n2', 'b:2'], ['n3', 'c:2'], ['n1', 'a:1']);
    // Each has the address of another.
    await moveTo(['n1', 'b:2'], ['n2', 'c:2'], ['n3', 'a:1']);
    // Back where they were long ago: that is remembered.
    await moveTo(['n3', 'n3:7400'], ['n2', 'n2:7400'], ['n1', 'n1:7400']);
  });

  it('five nodes that all moved find each other along a chain of --join, and the last one late', async () => {
    cluster = await MemberCluster.start(5);
    await moveTo(['n2', 'b:1', 'a:1'], ['n4', 'd:1', 'c:1'], ['n3', 'c:1', 'b:1'], ['n1', 'a:1']);
    await cluster.clock.pass(10_000);
    await cluster.start('n5', 'e:1', { join: ['d:1'] });
    await cluster.serve('n5');
  });

  it('a node at the address of one that is down, and nodes of another cluster there, keep nobody from the others', async () => {
    cluster = await MemberCluster.start(3);
    await cluster.kill('n2', 'n3');
    // n3 comes back where n2 was, and n2 elsewhere.
    await cluster.start('n3', 'n2:7400');
    await cluster.serve('n3');
    await cluster.start('n2', 'b:1');
    await cluster.serve('n2');
    await cluster.kill('n1', 'n2', 'n3');
    const other = new MemberCluster('facade', cluster.network, cluster.clock);
    await other.start('x1', 'n1:7400');
    await other.start('x2', 'n2:7400', { join: ['n1:7400'] });
    await moveTo(['n2', 'b:2', 'a:2'], ['n3', 'c:2', 'n2:7400', 'b:2'], ['n1', 'a:2']);
    assert.match(cluster.machine('n3').log.join(), /node at n2:7400: it belongs to cluster facade, not c0ffee/);
    await other.serve('x1', 'x2');
    await other.stop();
  });
});
