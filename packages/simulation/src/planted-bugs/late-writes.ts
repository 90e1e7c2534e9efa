import type { PlantedBug } from './planted-bug.ts';

const common = { options: { workload: 'late-writes', nodes: 3, faults: [] }, foundBy: ['no late write'] } as const;
const leaderIgnoresExpiry = {
  file: 'packages/replica/src/writes/sequencer.ts',
  find: 'return this.#ports.clusterClock.nowMs() > expiresAtMs;',
  replace: 'return false;',
};

/** Bugs that let the write of a closed connection undo a later logout. */
export const lateWriteBugs: readonly PlantedBug[] = [
  {
    name: 'late write: the socket is executed after a pause',
    source: 'Redis, which executes whatever it reads',
    breaks: 'a node that resumes proposes the writes of clients that have gone',
    patches: [
      {
        file: 'packages/frontend/src/requests/late-writes.ts',
        find: 'if (sender === undefined) return false;',
        replace: 'return false;',
      },
    ],
    ...common,
  },
  {
    name: 'late write: proposed before the close is read',
    source: 'TCP delivers a close after the data before it',
    breaks: 'a node that resumes takes a closed connection for open',
    patches: [
      {
        file: 'packages/frontend/src/requests/retried-request.ts',
        find: 'if (service.pauses.delayMs(nowMs) > 0)',
        replace: 'if (false)',
      },
    ],
    ...common,
  },
  {
    name: 'late write: proposed again with its batch',
    source: 'a retry must not outlive its caller',
    breaks: 'a write that has timed out is proposed again, because another write of its batch is still awaited',
    patches: [
      {
        file: 'packages/replica/src/writes/proposals.ts',
        find: 'if (batch.expiresAtMs <= nowMs)',
        replace: 'if (false)',
      },
      leaderIgnoresExpiry,
    ],
    ...common,
  },
  {
    name: 'late write: the leader appends an expired proposal',
    source: 'gRPC deadlines: every hop checks the time that is left',
    breaks: 'a leader that resumes appends the proposals that waited in its sockets',
    patches: [leaderIgnoresExpiry],
    ...common,
  },
  {
    name: 'late write: forwarding restarts the timeout',
    source: 'gRPC deadlines: every hop checks the time that is left',
    breaks: 'a node that resumes proposes the requests that a peer forwarded long ago',
    patches: [
      {
        file: 'packages/node/src/requests/forwarding.ts',
        find: ', this.#sinceMsOf,',
        replace: ', () => this.#ports.clock.monotonicMs(),',
      },
    ],
    ...common,
  },
];
