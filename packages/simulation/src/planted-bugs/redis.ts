import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

/** Bugs in Redis commands, blocked clients and messages. */
export const redisBugs: readonly PlantedBug[] = [
  {
    name: 'WATCH misses a deleted key',
    source: 'written without reading the workloads',
    breaks: 'a transaction writes a session back after its logout',
    patches: [
      {
        file: 'packages/redis/src/execution/keyspace.ts',
        find: '(this.has(id) ? this.expiresAt(id) : 0) !== expiresAt || this.view.wasWrittenAfter(id, revision)',
        replace: 'this.has(id) && (this.expiresAt(id) !== expiresAt || this.view.wasWrittenAfter(id, revision))',
      },
    ],
    foundBy: ['watched keys are unchanged', ...wrongReplies],
  },
  {
    name: 'CLIENT REPLY is refused like any unknown subcommand',
    source: 'a session store that logs out with CLIENT REPLY OFF',
    breaks: "the callers of a shared connection get each other's replies",
    patches: [
      { file: 'packages/redis/src/commands/clients.ts', find: '  reply: [3, setReplyMode],', replace: '' },
      {
        file: 'packages/redis/src/connection/reply-queue.ts',
        find: 'if (slot.closesIfRefused && isError(reply)) this.#close();',
        replace: '',
      },
    ],
    foundBy: ['replies match their requests'],
    options: { workload: 'queues' },
  },
  {
    name: 'a key missing from the pending set',
    source: 'a request may run ahead of the log only if no unapplied entry changes what it reads',
    breaks: 'the leader overlooks the keys of native increments, and the replicas must refuse its effects',
    patches: [
      {
        file: 'packages/protocol/src/operations/changed-ids.ts',
        find: "  if (definition.kind === 'system write')",
        replace: "  if (command.type === 'increment') return [];\n  if (definition.kind === 'system write')",
      },
    ],
    foundBy: ['the leader knows its pending keys'],
  },
  {
    name: 'blocked client keeps waiting after an unknown pop',
    source: 'Jepsen: an indefinite error must be reported',
    breaks: 'the pop of a woken client times out, and the element that it has taken is lost without an error',
    patches: [
      {
        file: 'packages/redis/src/blocking/waiters.ts',
        find: 'if (!isOverload || !waiter.isBlocked) waiter.finish(reply);',
        replace: 'if ((isRead && !isOverload) || !waiter.isBlocked) waiter.finish(reply);',
      },
    ],
    foundBy: ['elements are delivered or reported', 'blocked clients are woken', ...wrongReplies],
  },
  {
    name: 'stream reader resolves $ at every wake-up',
    source: 'a blocked XREAD must remember the last ID from when it began',
    breaks: 'the entry that wakes a reader is never new to it',
    patches: [
      {
        file: 'packages/redis/src/blocking/stream-waiters.ts',
        find: 'call.command, args, call.keys',
        replace: 'call.command, call.args, call.keys',
      },
    ],
    options: { workload: 'streams', nodes: 1, faults: [], thresholds: [] },
    foundBy: ['blocked clients are woken'],
  },
  {
    name: 'stream readers at different IDs share a reply',
    source: 'a key for request coalescing that lacks an argument',
    breaks: 'a blocked XREAD gets the entries of another reader, and so repeats or skips some',
    patches: [{ file: 'packages/redis/src/blocking/stream-waiters.ts', find: 'positionsOf(call),', replace: '' }],
    options: { workload: 'streams', nodes: 1, faults: [], thresholds: [] },
    foundBy: ['entries arrive once and in order', 'blocked clients are woken', 'linearizability'],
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
    options: { workload: 'streams', nodes: 1, faults: [], thresholds: [] },
    foundBy: ['one delivery per group'],
  },
  {
    name: 'cut-off node keeps its caching clients',
    source: 'etcd watches without "require leader": a partitioned member stays silent instead of ending them',
    breaks: 'a node that cannot reach the quorum does not tell its clients that it misses changes',
    patches: [
      {
        file: 'packages/redis/src/messages/change-feed.ts',
        find: "      this.isBehind = true;\n      this.#report('missed');\n",
        replace: '',
      },
    ],
    foundBy: ['caches are invalidated'],
  },
  {
    name: 'a proxy restarts its change stream after an error',
    source: 'written without reading the workloads',
    breaks: 'subscribers stay connected and miss notifications',
    patches: [
      {
        file: 'packages/proxy/src/remote-changes.ts',
        find: 'else await pause(clock, RETRY_MS, upstream.ended);',
        replace: 'else { stream.cursor = stream.started = undefined; await pause(clock, RETRY_MS, upstream.ended); }',
      },
    ],
    foundBy: ['notifications match changes'],
  },
  {
    name: 'messages: a stream passes what the proxy has had',
    source: 'the next node may be behind the previous one',
    breaks: 'a subscriber gets a message again from a node that lags',
    patches: [
      {
        file: 'packages/redis/src/proxies/message-stream.ts',
        find: 'if (!this.#isDuplicate) this.#add(',
        replace: 'this.#add(',
      },
    ],
    options: { workload: 'counters', nodes: 3, seconds: 1, faults: ['message-moves'] },
    foundBy: ['messages are delivered at most once'],
  },
  {
    name: 'messages: a stream resumes without the backlog',
    source: 'messages are published while a proxy has no stream',
    breaks: 'a subscriber misses messages in a drain',
    patches: [{ file: 'packages/redis/src/proxies/message-stream.ts', find: 'of backlog) {', replace: 'of []) {' }],
    options: { workload: 'counters', nodes: 3, seconds: 1, faults: ['message-moves'] },
    foundBy: ['planned moves lose no message'],
  },
  {
    name: 'proxy: a move delivers old messages',
    source: 'a restarted node knows no publisher, so its offsets are empty',
    breaks: 'a new subscriber gets the whole backlog of the next node',
    patches: [{ file: 'packages/redis/src/proxies/message-stream.ts', find: ' || atMs < subscribedAtMs', replace: '' }],
    foundBy: ['no message from before a subscription'],
  },
  {
    name: 'a login that comes back overlooks a renamed device',
    source: 'a record can get a new key between the list and the eviction',
    breaks: 'the user keeps more devices than the limit allows',
    patches: [
      {
        file: 'packages/logins/src/limits.ts',
        find: 'revision }, ...surplus]',
        replace: 'revision }]',
      },
    ],
    options: { workload: 'policies', nodes: 3, faults: [], thresholds: [] },
    foundBy: ['logins keep their limits'],
  },
  {
    name: 'an ending checks its caller only beforehand',
    source: "the caller's record can end between a read and the deletion",
    breaks: 'a thief who has been logged out ends the device that did it',
    patches: [
      { file: 'packages/logins/src/devices.ts', find: '...each, requiredIds }', replace: '...each, requiredIds: [] }' },
    ],
    options: { workload: 'policies', nodes: 3, faults: [], thresholds: [] },
    foundBy: ['an ended login does nothing'],
  },
  {
    name: 'a refused impersonation ends its records whatever the history says',
    source: "a request can have a copy of the session from before the administrator's return",
    breaks: 'an administrator is logged out after her return',
    patches: [
      { file: 'packages/logins/src/abandon.ts', find: 'if (showsTaken(ending)) continue;', replace: 'continue;' },
    ],
    options: { workload: 'policies', nodes: 3, faults: [], thresholds: [] },
    foundBy: ['a refusal ends only a dead device'],
  },
];
