import type { PlantedBug } from './planted-bug.ts';
import { aimedAt, only, snapshotsOfRows, wrongReplies } from './settings.ts';

const waiters = 'packages/redis/src/blocking/waiters.ts';

export const blockingPopBugs: readonly PlantedBug[] = [
  {
    name: 'blocking pop times out in flight',
    source: 'a null reply promises that nothing was popped',
    breaks: 'the timeout replies at once, and the element that the pop then takes reaches nobody',
    patches: [
      { file: 'packages/redis/src/blocking/waiter.ts', find: ' || this.isPopping) return;', replace: ') return;' },
    ],
    options: { workload: 'queues', faults: [] },
    foundBy: wrongReplies,
  },
  {
    name: 'blocking pop hides an unknown outcome',
    source: 'Jepsen: an indefinite error must not be reported as a definite one',
    breaks: 'a pop without a response in time fails with LOADING, although it may have taken an element',
    patches: [{ file: waiters, find: ': waiters, error, false);', replace: ': waiters, error, true);' }],
    // Hangs the disk as a write arrives, until after the request has timed out.
    setting: [
      only(`commands: named(/^(blpop|rpush) /), forms: ['command'], keys: 2, burstMax: 2`),
      { file: 'packages/simulation/src/faults/nemesis.ts', find: 'nemesis.pick(profile.triggers)', replace: "'write'" },
      {
        file: 'packages/simulation/src/faults/nemesis.ts',
        find: 'lengthMs(kind, random.nemesis, profile)',
        replace: '4_000',
      },
    ],
    options: { ...aimedAt(['hung-disk'], 1), workload: 'strings', seconds: 30, faultEveryMs: 5_000 },
    foundBy: wrongReplies,
  },
  {
    name: 'blocked client keeps waiting after an unknown pop',
    source: 'Jepsen: an indefinite error must be reported',
    breaks: 'the pop of a woken client times out, and the element that it has taken is lost without an error',
    patches: [
      {
        file: waiters,
        find: 'if (!isOverload || !waiter.isBlocked) waiter.finish(reply);',
        replace: 'if ((isRead && !isOverload) || !waiter.isBlocked) waiter.finish(reply);',
      },
    ],
    foundBy: ['blocked clients are woken', 'elements are delivered or reported', ...wrongReplies],
  },
  {
    name: 'blocked client sleeps through a snapshot',
    source: 'a lost wake-up: a snapshot changes keys without an event for each',
    breaks: 'a node that may have missed changes does not read the keys of its blocked clients again',
    patches: [{ file: waiters, find: '    this.#queues.markAllChanged();\n', replace: '' }],
    options: { ...aimedAt(['isolation']), workload: 'queues', seconds: 10 },
    setting: snapshotsOfRows,
    foundBy: ['blocked clients are woken'],
  },
];
