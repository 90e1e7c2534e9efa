import type { PlantedBug } from './planted-bug.ts';

const waiters = 'packages/redis/src/blocking/stream-waiters.ts';
const options = { workload: 'streams', nodes: 1, faults: [], thresholds: [] } as const;

export const streamBugs: readonly PlantedBug[] = [
  {
    name: 'stream readers at different IDs share a reply',
    source: 'a key for request coalescing that lacks an argument',
    breaks: 'a blocked XREAD gets the entries of another reader, and so repeats or skips some',
    patches: [{ file: waiters, find: 'positionsOf(call),', replace: '' }],
    options,
    foundBy: ['entries arrive once and in order', 'blocked clients are woken', 'linearizability'],
  },
  {
    name: 'stream reader resolves $ at every wake-up',
    source: 'a blocked XREAD must remember the last ID from when it began',
    breaks: 'the entry that wakes a reader is never new to it',
    patches: [{ file: waiters, find: 'call.command, args, call.keys', replace: 'call.command, call.args, call.keys' }],
    options,
    foundBy: ['blocked clients are woken'],
  },
  {
    name: 'stream group delivers its last entry again',
    source: 'an inclusive bound in place of an exclusive one',
    breaks: 'two consumers of one group get the same entry',
    patches: [
      {
        file: 'packages/redis/src/commands/streams/reads.ts',
        find: 'start: group.row.lastId + 1n',
        replace: 'start: group.row.lastId',
      },
    ],
    options,
    foundBy: ['one delivery per group'],
  },
];
