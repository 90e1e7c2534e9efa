import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

const source = 'written without reading the workloads';

export const unaimedBugs: readonly PlantedBug[] = [
  {
    name: "a new session inherits an expired one's creation time",
    source,
    breaks: 'its absolute limit counts from the creation of the old session, so it ends early',
    patches: [
      {
        file: 'packages/sessions/src/commands/session-commands.ts',
        find: 'live?.createdAt ?? timeMs',
        replace: 'stored?.createdAt ?? timeMs',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'WATCH misses a deleted key',
    source,
    breaks: 'a transaction writes a session back after its logout',
    patches: [
      {
        file: 'packages/redis/src/execution/keyspace.ts',
        find: '(this.has(id) ? this.expiresAt(id) : 0) !== expiresAt || this.view.wasWrittenAfter(id, revision)',
        replace: 'this.has(id) && (this.expiresAt(id) !== expiresAt || this.view.wasWrittenAfter(id, revision))',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'the WAL header calls unsynced records durable',
    source,
    breaks: 'after a power cut, a torn tail is taken for damage',
    patches: [
      {
        file: 'packages/storage/src/log/log-writer.ts',
        find: 'beforeSync(active, this.#floor)',
        replace: 'beforeSync(active, this.#sequence)',
      },
    ],
    foundBy: ['a node stops only for its disk'],
  },
  {
    name: 'an unanswered forwarded write is called NOT_READY',
    source,
    breaks: 'the caller is told that nothing was written, although the peer has applied the write',
    patches: [
      {
        file: 'packages/node/src/requests/forwarding-connection.ts',
        find: 'validMs }, unknown, target',
        replace: 'validMs }, unanswered, target',
      },
    ],
    foundBy: wrongReplies,
  },
];
