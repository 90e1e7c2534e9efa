import type { PlantedBug } from './planted-bug.ts';

const common = { options: { workload: 'late-writes', nodes: 3, faults: [] }, foundBy: ['no late write'] } as const;
const lateWrites = 'packages/frontend/src/requests/late-writes.ts';
const leaderIgnoresExpiry = {
  file: 'packages/replica/src/writes/sequencer.ts',
  find: 'return this.#ports.clusterClock.nowMs() > expiresAtMs;',
  replace: 'return false;',
};

/** Bugs that let the write of a closed connection undo a later logout. */
export const lateWriteBugs: readonly PlantedBug[] = [
  {
    name: 'late write: a short pause is not detected',
    source: 'a client with a timeout of a second fails over during a shorter pause than a patient one',
    breaks: 'a node that resumes within two seconds proposes the save of a client that has logged out through a peer',
    patches: [
      {
        file: 'packages/frontend/src/requests/pause-watch.ts',
        find: 'nowMs - this.#tickAtMs >= pauseMs.value',
        replace: 'nowMs - this.#tickAtMs >= 2_000',
      },
    ],
    foundBy: common.foundBy,
  },
  {
    name: 'late write: the socket is executed after a pause',
    source: 'Redis, which executes whatever it reads',
    breaks: 'a node that resumes proposes the writes of clients that have gone',
    patches: [{ file: lateWrites, find: "if (this.#state === 'gave up') return;", replace: 'return;' }],
    foundBy: common.foundBy,
  },
  {
    name: 'late write: proposed before the close is read',
    source: 'TCP delivers a close after the data before it',
    breaks: 'a node that resumes takes a closed connection for open',
    patches: [{ file: lateWrites, find: 'return this.#pauses.delayMs(nowMs) > 0 &&', replace: 'return false &&' }],
    foundBy: common.foundBy,
  },
  {
    name: "late write: a node does not ask whether a proxy's client still waits",
    source: 'a fence that travels behind the write comes too late',
    breaks: 'a leader that resumes lets a SET that was given up at one proxy overwrite a later one through another',
    patches: [
      {
        file: 'packages/node/src/clients/client-connection.ts',
        find: 'this.#queueOf(client, request), sender);',
        replace: 'this.#queueOf(client, request));',
      },
    ],
    foundBy: common.foundBy,
  },
  {
    name: 'late write: proposed again without its client',
    source: 'a retry must not outlive its caller',
    breaks: 'a write that waits for a leader or for a resend is proposed after its client has given up',
    patches: [
      {
        file: 'packages/replica/src/writes/batch.ts',
        find: '(waiter.target.sender?.validity(nowMs, leaderSinceMs) ?? waiter.expiresAtMs)',
        replace: 'waiter.expiresAtMs',
      },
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
        find: ', this.#sinceMsOf)',
        replace: ', () => this.#ports.clock.monotonicMs())',
      },
    ],
    ...common,
  },
];
