import type { PlantedBug } from './planted-bug.ts';

const foundBy = ['refused requests have no effect'];

/** Bugs in load shedding. */
export const overloadBugs: readonly PlantedBug[] = [
  {
    name: 'shed write stays queued',
    source: 'a request that is refused as not executed must leave every queue',
    breaks: 'a node refuses a write that has waited too long, and later proposes it',
    patches: [
      {
        file: 'packages/frontend/src/requests/write-queue.ts',
        find: '    for (const write of late) this.#refuse(write, tooLate);',
        replace: `    for (const write of late) this.#refuse(write, tooLate);
    for (const write of late) write.start(1_000, { reply() {}, fail() {} });`,
      },
    ],
    foundBy,
  },
  {
    name: 'client sheds a retry',
    source: 'gRPC retries: only a request that never reached a server is known to have had no effect',
    breaks: 'a write whose connection was lost returns to the queue, and is refused there as not executed',
    patches: [
      { file: 'packages/client/src/ready-queue.ts', find: '!mayHappen(request) && ', replace: '' },
      {
        file: 'packages/client/src/dispatcher.ts',
        find: '    assert(!mayHappen(request),',
        replace: '    assert(true,',
      },
    ],
    options: { workload: 'overload', nodes: 3, faults: ['stream-reset'], faultEveryMs: 300 },
    foundBy,
  },
];
