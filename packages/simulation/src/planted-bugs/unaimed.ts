import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

const bugs = [
  {
    name: "a new session inherits an expired one's creation time",
    breaks: 'its absolute limit counts from the creation of the old session, so it ends early',
    file: 'packages/sessions/src/commands/session-commands.ts',
    find: 'live?.createdAt ?? timeMs',
    replace: 'stored?.createdAt ?? timeMs',
  },
  {
    name: 'WATCH misses a deleted key',
    breaks: 'a transaction writes a session back after its logout',
    file: 'packages/redis/src/execution/keyspace.ts',
    find: '(this.has(id) ? this.expiresAt(id) : 0) !== expiresAt || this.view.wasWrittenAfter(id, revision)',
    replace: 'this.has(id) && (this.expiresAt(id) !== expiresAt || this.view.wasWrittenAfter(id, revision))',
  },
  {
    name: 'the WAL header calls unsynced records durable',
    breaks: 'after a power cut, a torn tail is taken for damage',
    file: 'packages/storage/src/log/log-writer.ts',
    find: 'beforeSync(active, this.#floor)',
    replace: 'beforeSync(active, this.#sequence)',
    foundBy: ['a node stops only for its disk'],
  },
  {
    name: 'an unanswered forwarded write is called NOT_READY',
    breaks: 'the caller is told that nothing was written, although the peer has applied the write',
    file: 'packages/node/src/requests/forwarding-connection.ts',
    find: 'validMs }, unknown, target',
    replace: 'validMs }, noResponse, target',
  },
  {
    name: 'a follower limits a read index to its own log',
    breaks: 'a read on a lagging follower misses an acknowledged write',
    file: 'packages/raft/src/follower.ts',
    find: 'core.readStates.push({ index: message.index, context: message.context });',
    replace:
      'core.readStates.push({ index: Math.min(message.index, core.log.lastIndex()), context: message.context });',
  },
  {
    name: 'a watch resumes at the start of a revision',
    breaks: 'events before its cursor are reported again',
    file: 'packages/replica/src/reads/watches.ts',
    find: 'query.waitMs, from: query.from });',
    replace: 'query.waitMs, from: { ...query.from, order: 0 } });',
  },
  {
    name: 'take returns an expired session',
    breaks: 'a session can be used between its expiry and the next sweep',
    file: 'packages/sessions/src/commands/move-commands.ts',
    find: 'if (record === undefined || !isLive(record, times.timeMs)) return notFound(id);',
    replace:
      'if (record === undefined || !isLive(record, Math.min(times.timeMs, record.lastAccessedAt))) return notFound(id);',
  },
  {
    name: 'scopes in one database share request IDs',
    breaks: 'a token gets the cached reply of another scope, and its write is lost',
    file: 'packages/frontend/src/authorization/scoped-identity.ts',
    find: 'scope.prefix}`).digest()',
    replace: '0}`).digest()',
  },
  {
    name: 'a read waits only for the first pending write',
    breaks: 'a client does not see its own later writes',
    file: 'packages/client/src/session-order.ts',
    find: 'if (last !== undefined) this.#waitFor(last, [request]);',
    replace: 'if (last !== undefined) this.#waitFor(Array.isArray(ahead) ? (ahead[0] ?? last) : last, [request]);',
  },
  {
    name: 'a proxy restarts its change stream after an error',
    breaks: 'subscribers stay connected and miss notifications',
    file: 'packages/proxy/src/remote-changes.ts',
    find: 'else await pause(clock, RETRY_MS, upstream.ended);',
    replace: 'else { stream.cursor = stream.started = undefined; await pause(clock, RETRY_MS, upstream.ended); }',
    foundBy: ['notifications match changes'],
  },
];

export const unaimedBugs = bugs.map(({ name, breaks, foundBy = wrongReplies, ...patch }): PlantedBug => {
  return { name, source: 'written without reading the workloads', breaks, patches: [patch], foundBy };
});
