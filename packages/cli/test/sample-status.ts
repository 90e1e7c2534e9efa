import type { ClusterStatus } from '@holdfast/protocol';

/** A leader that is low on disk space, and a follower that is down. */
export const status: ClusterStatus = {
  clusterId: 'c1',
  leader: 'n1',
  term: 4,
  commitIndex: 90,
  nodes: [
    {
      name: 'n1',
      peerId: 'p1',
      address: '127.0.0.1:7400',
      role: 'leader',
      state: 'up',
      appliedIndex: 90,
      lag: 0,
      sessions: 5,
      version: '0.1.0',
      disk: 'low',
      backup: { timeMs: 2_000, runningMs: null, problem: null, warning: null },
    },
    {
      name: 'n2',
      peerId: 'p2',
      address: '127.0.0.1:7401',
      role: 'follower',
      state: 'down',
      appliedIndex: null,
      lag: null,
      sessions: null,
      version: null,
      disk: null,
      backup: null,
    },
  ],
};
