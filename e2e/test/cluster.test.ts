// Tier: short
import assert from 'node:assert/strict';
import { until } from '../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, succeed } from '../src/cluster-process.ts';
import { faults, runWorkload } from '../src/kills/runner.ts';
import { sessions } from '../src/kills/workloads.ts';

interface Status {
  readonly leader: string | null;
  readonly nodes: readonly { name: string; role: string | null; state: string }[];
}

describe('a cluster of processes', () => {
  let cluster: ClusterProcess;
  before(async () => {
    cluster = await ClusterProcess.start(3);
  });
  after(() => cluster?.[Symbol.asyncDispose]());

  it('lists three voters and one leader on every node, and serves what another node stored', async () => {
    for (const { address } of cluster.nodes) {
      // The status is the node's own view, which may lag behind the last join or fall into an election.
      const { leader, nodes } = await until(`${address} sees a leader and three voters`, async () => {
        const status: Status = JSON.parse(await succeed('status', '--json', '--node', address));
        const voters = status.nodes.filter(({ role, state }) => role !== 'learner' && state === 'up');
        return status.leader !== null && voters.length >= 3 && status;
      });
      assert.deepEqual(
        nodes.map(({ name, state }) => `${name} ${state}`),
        ['n1 up', 'n2 up', 'n3 up'],
      );
      assert.deepEqual(nodes.map(({ role }) => role).sort(), ['follower', 'follower', 'leader']);
      assert.equal(nodes.find(({ role }) => role === 'leader')?.name, leader);
    }
    const [first, , third] = cluster.addresses;
    const stored = await holdfast(['store', 'user:1', '{"cart":[1,2]}', '--ttl', '1h', '--node', first ?? '']);
    assert.equal(stored.code, 0, stored.stderr);
    const { stdout } = await holdfast(['get', 'user:1', '--node', third ?? '']);
    assert.deepEqual(JSON.parse(stdout), { cart: [1, 2] });
  });

  it('loses no acknowledged write when the leader is killed and restarted', async () => {
    const { summary } = await runWorkload(cluster, sessions(1), Array(3).fill(faults['kill-leader']));
    assert.match(summary, /^\d{3,} acknowledged sessions are on every node/);
  });
});
