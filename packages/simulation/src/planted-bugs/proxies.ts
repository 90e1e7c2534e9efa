import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

const relay = 'packages/proxy/src/relay.ts';
const checkedUnits = 'packages/redis/src/proxies/checked-units.ts';
const remoteAccess = 'packages/redis/src/access/remote-access.ts';
const service = 'packages/redis/src/proxies/proxy-service.ts';
const messageMoves = { workload: 'counters', nodes: 3, seconds: 1, faults: ['message-moves'] } as const;

/** Bugs in the Redis proxy, and in how nodes serve it. */
export const proxyBugs: readonly PlantedBug[] = [
  {
    name: 'proxy: two layers retry a write',
    source: 'only the layer that keeps the request ID may retry',
    breaks: 'a write whose outcome the native client cannot learn is sent again under a new ID, and applied twice',
    patches: [
      {
        file: relay,
        find: 'upstream.request(request, { timeoutMs: deadlineMs - nowMs, signal })',
        replace: `upstream.request(request, { timeoutMs: deadlineMs - nowMs, signal }).catch((error) =>
          failureOf(error).code === 'OUTCOME_UNKNOWN' ? upstream.request(request, { timeoutMs, signal }) : Promise.reject(error))`,
      },
    ],
    foundBy: ['commands once'],
  },
  {
    name: "proxy: a node trusts the sender's principal",
    source: 'an internal request names its principal, which a client must not choose',
    breaks: 'a proxy that claims more rights for a token writes outside the scope of that token',
    patches: [
      { file: remoteAccess, find: 'decodeOutput, encodeUnits }', replace: 'decodeOutput, encodeInput, encodeUnits }' },
      { file: remoteAccess, find: 'return encodeUnits(units);', replace: 'return encodeInput(_principal, units);' },
      { file: checkedUnits, find: 'import { decodeUnits }', replace: 'import { decodeInput, decodeUnits }' },
      {
        file: checkedUnits,
        find: 'requester: Requester): Unit[] {',
        replace: `requester: Requester, isWrite = false): Unit[] {
  if (isWrite) return decodeInput(encoded, requester.service, executableOf);`,
      },
      {
        file: service,
        find: 'const units = checkedUnits(encoded, requester);',
        replace: `const units = checkedUnits(encoded, requester, true);
    requester = units[0]?.calls[0]?.requester ?? requester;`,
      },
    ],
    foundBy: ['scopes hold', ...wrongReplies],
  },
  {
    name: 'proxy: an abandoned write is not fenced off',
    source: "the native client's fence goes by key names, which the writes of a proxy hide",
    breaks: 'a node that gets the copy of an abandoned save late applies it after the logout',
    patches: [
      {
        file: 'packages/client/src/dispatcher.ts',
        find: 'new AbandonedWrites(settings.proxy !== undefined)',
        replace: 'new AbandonedWrites()',
      },
    ],
    foundBy: ['no late write'],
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
    foundBy: ['messages are delivered at most once'],
    options: messageMoves,
  },
  {
    name: 'messages: a stream resumes without the backlog',
    source: 'messages are published while a proxy has no stream',
    breaks: 'a subscriber misses messages in a drain',
    patches: [{ file: 'packages/redis/src/proxies/message-stream.ts', find: 'of backlog) {', replace: 'of []) {' }],
    foundBy: ['planned moves lose no message'],
    options: messageMoves,
  },
  {
    name: 'messages: a publisher overtakes itself',
    source: 'a node replies before it forwards',
    breaks: 'after a move, later messages arrive first, and the earlier ones count as duplicates',
    patches: [
      {
        file: 'packages/redis/src/proxies/message-service.ts',
        find: 'await this.#flushes.get(connection);',
        replace: '',
      },
    ],
    foundBy: ['planned moves lose no message'],
    options: messageMoves,
  },
  {
    name: 'messages: a node stops without forwarding',
    source: 'a node replies before it forwards',
    breaks: 'a rolling restart loses confirmed messages',
    patches: [
      { file: 'packages/node/src/member.ts', find: 'if (!abandon) await this.redisPeers.close();', replace: '' },
    ],
    foundBy: ['planned moves lose no message'],
    options: messageMoves,
  },
  {
    name: 'proxy: a move delivers old messages',
    source: 'a restarted node knows no publisher, so its offsets are empty',
    breaks: 'a new subscriber gets the whole backlog of the next node',
    patches: [{ file: 'packages/redis/src/proxies/message-stream.ts', find: ' || atMs < subscribedAtMs', replace: '' }],
    foundBy: ['no message from before a subscription'],
  },
];
