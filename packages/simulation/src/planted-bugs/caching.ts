import type { PlantedBug } from './planted-bug.ts';

const foundBy = ['caches are invalidated'];
const feed = 'packages/redis/src/messages/change-feed.ts';

export const cachingBugs: readonly PlantedBug[] = [
  {
    name: 'invalidation overtakes the stale reply',
    source: 'Redis client-side caching reference, "Avoiding race conditions"',
    breaks: 'a key that changes between a read and its reply is tracked as if the reply were current',
    patches: [
      {
        file: 'packages/redis/src/tracking/recent-revisions.ts',
        find: 'Math.max(this.unknownUntil, this.#revisions[crc32(id) % SLOTS] ?? 0) > revision',
        replace: 'this.unknownUntil > revision',
      },
    ],
    foundBy,
  },
  {
    name: 'cut-off node keeps its caching clients',
    source: 'etcd watches without "require leader": a partitioned member stays silent instead of ending them',
    breaks: 'a node that cannot reach the quorum does not tell its clients that it misses changes',
    patches: [{ file: feed, find: "      this.isBehind = true;\n      this.#report('missed');\n", replace: '' }],
    foundBy,
  },
  {
    name: 'expiry is invalidated only by the cleanup',
    source: 'a key is gone at its expiry time, not when it is removed',
    breaks: 'an expired key stays cached until the next periodic cleanup, or for ever if that is disabled',
    patches: [{ file: feed, find: 'listener.needsExpiries === true', replace: 'listener === undefined' }],
    foundBy,
  },
];
