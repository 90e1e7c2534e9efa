import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ClusterEvents } from '../src/status/cluster-events.ts';
import type { SeenNode } from '../src/status/cluster-view.ts';
import { ClusterWatch } from '../src/status/cluster-watch.ts';

describe('a member that is gone', () => {
  it('is reported as replaced if another member has its name, and otherwise as removed', () => {
    const clock = new ManualClock(0);
    const told: string[] = [];
    let nodes = ['n1', 'n2', 'n3', 'n3'].map(
      (name, at) => ({ member: { nodeId: at + 1, name }, role: 'follower', isUp: true }) as SeenNode,
    );
    const watch = new ClusterWatch({
      clock,
      clusterEvents: new ClusterEvents(clock, (_, text) => void told.push(text)),
      raft: { lead: 1, term: 1 },
      nodes: () => nodes,
      isServing: () => true,
    });
    watch.poll();
    nodes = nodes.filter(({ member }) => [1, 4].includes(member.nodeId));
    watch.poll();
    assert.deepEqual(told, ['n1 became leader', 'n2 was removed', 'n3 was replaced by a node of the same name']);
  });
});
