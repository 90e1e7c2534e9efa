import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ClusterEvents } from '../src/status/cluster-events.ts';
import type { SeenNode } from '../src/status/cluster-view.ts';
import { ClusterWatch } from '../src/status/cluster-watch.ts';

describe("a node's watch of the cluster", () => {
  function start(nodeId: number, names: readonly string[], downId?: number) {
    const clock = new ManualClock(0);
    const events = new ClusterEvents(clock, () => {});
    const cluster = {
      nodes: names.map(
        (name, at) => ({ member: { nodeId: at + 1, name }, role: 'follower', isUp: at + 1 !== downId }) as SeenNode,
      ),
    };
    const ports = { self: { nodeId }, clock, clusterEvents: events, raft: { lead: 1, term: 1 } };
    const watch = new ClusterWatch({ ...ports, nodes: () => cluster.nodes, isServing: () => true });
    watch.poll();
    return { clock, cluster, watch, told: () => events.list.map(({ kind, text }) => `${kind}: ${text}`).reverse() };
  }

  it('reports a member as replaced if another member has its name, and otherwise as removed', () => {
    const { cluster, watch, told } = start(1, ['n1', 'n2', 'n3', 'n3']);
    cluster.nodes = cluster.nodes.filter(({ member }) => [1, 4].includes(member.nodeId));
    watch.poll();
    assert.deepEqual(told(), [
      'leader: n1 became leader',
      'member: n2 was removed',
      'member: n3 was replaced by a node of the same name',
    ]);
  });

  it('reports no election for the leader that it finds at its start', () => {
    assert.deepEqual(start(2, ['n1', 'n2']).told(), ['member: n1 is the leader']);
  });

  it('knows since when a member is down only if it has seen it up', async () => {
    const { clock, cluster, watch } = start(1, ['n1', 'n2', 'n3'], 3);
    const startedAtMs = clock.wallMs();
    cluster.nodes = cluster.nodes.map((node, at) => ({ ...node, isUp: at === 0 }));
    watch.poll();
    assert.deepEqual([watch.downSinceMs(2), watch.downSinceMs(3)], [startedAtMs, startedAtMs]);
    await clock.pass(2_000);
    assert.deepEqual([watch.downSinceMs(2), watch.downSinceMs(3)], [startedAtMs, null]);
  });
});
