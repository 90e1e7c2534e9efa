import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

/** Bugs in retries, access control, load shedding and the handling of slow nodes. */
export const requestBugs: readonly PlantedBug[] = [
  {
    name: 'an unanswered forwarded write is called NOT_READY',
    source: 'written without reading the workloads',
    breaks: 'the caller is told that nothing was written, although the peer has applied the write',
    patches: [
      {
        file: 'packages/node/src/requests/forwarding-connection.ts',
        find: 'validMs }, unknown, target',
        replace: 'validMs }, noResponse, target',
      },
    ],
    foundBy: ['errors are true', ...wrongReplies],
  },
  {
    name: 'a watch resumes at the start of a revision',
    source: 'written without reading the workloads',
    breaks: 'events before its cursor are reported again',
    patches: [
      {
        file: 'packages/replica/src/reads/watches.ts',
        find: 'query.waitMs, from: query.from });',
        replace: 'query.waitMs, from: { ...query.from, order: 0 } });',
      },
    ],
    foundBy: ['events match changes', ...wrongReplies],
  },
  {
    name: 'a deletion trusts a list of several pages',
    source: 'found on a real cluster',
    breaks: 'a session that gets an ID behind the cursor survives a deletion that reports success',
    patches: [
      {
        file: 'packages/client/src/operations/deletion-passes.ts',
        find: '      isOnePage = false;\n',
        replace: '',
      },
    ],
    options: { workload: 'iterators', nodes: 3, seconds: 2, thresholds: ['client.deletionPageItems'] },
    foundBy: ['iterations omit nothing'],
  },
  {
    name: 'proxy: two layers retry a write',
    source: 'only the layer that keeps the request ID may retry',
    breaks: 'a write whose outcome the native client cannot learn is sent again under a new ID, and applied twice',
    patches: [
      {
        file: 'packages/proxy/src/relay.ts',
        find: 'upstream.request(request, options)',
        replace: `upstream.request(request, options).catch((error) =>
          failureOf(error).code === 'OUTCOME_UNKNOWN' ? upstream.request(request, { timeoutMs, signal }) : Promise.reject(error))`,
      },
    ],
    foundBy: ['commands once'],
  },
  {
    name: 'late write: the leader appends an expired proposal',
    source: 'gRPC deadlines: every hop checks the time that is left',
    breaks: 'a leader that resumes appends the proposals that waited in its sockets',
    patches: [
      {
        file: 'packages/replica/src/writes/sequencer.ts',
        find: 'return this.#ports.clusterClock.nowMs() > expiresAtMs;',
        replace: 'return false;',
      },
    ],
    options: { workload: 'late-writes', nodes: 3, faults: [] },
    foundBy: ['no late write'],
  },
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
    foundBy: ['refused requests have no effect'],
  },
  {
    name: 'Redis connection outlives its token',
    source: 'Redis closes the connections of a user that is deleted',
    breaks: 'a token is checked only by AUTH',
    patches: [
      {
        file: 'packages/redis/src/connection/login.ts',
        find: 'this.#authenticator.watch(grant, this.#onRevoked)',
        replace: 'undefined',
      },
    ],
    foundBy: ['ended tokens are refused'],
  },
  {
    name: 'follower refuses a new token',
    source: 'read-your-writes: a token works on every node once its creation is acknowledged',
    breaks: 'a node that has not applied a new token calls it invalid',
    patches: [
      {
        file: 'packages/frontend/src/authenticator.ts',
        find: '    // This node may not have applied',
        replace: `    if (grant === undefined) return refuse('the token is invalid');
    // This node may not have applied`,
      },
    ],
    foundBy: ['valid tokens are accepted'],
  },
  {
    name: "proxy: a node trusts the sender's principal",
    source: 'an internal request names its principal, which a client must not choose',
    breaks: 'a proxy that claims more rights for a token writes outside the scope of that token',
    patches: [
      {
        file: 'packages/redis/src/access/remote-access.ts',
        find: 'decodeOutput, encodeUnits }',
        replace: 'decodeOutput, encodeInput, encodeUnits }',
      },
      {
        file: 'packages/redis/src/access/remote-access.ts',
        find: 'return encodeUnits(units);',
        replace: 'return encodeInput(_principal, units);',
      },
      {
        file: 'packages/redis/src/proxies/checked-units.ts',
        find: 'import { decodeUnits }',
        replace: 'import { decodeInput, decodeUnits }',
      },
      {
        file: 'packages/redis/src/proxies/checked-units.ts',
        find: 'requester: Requester): Unit[] {',
        replace: `requester: Requester, isWrite = false): Unit[] {
  if (isWrite) return decodeInput(encoded, requester.service, executableOf);`,
      },
      {
        file: 'packages/redis/src/proxies/proxy-service.ts',
        find: 'const units = checkedUnits(encoded, requester);',
        replace: `const units = checkedUnits(encoded, requester, true);
    requester = units[0]?.calls[0]?.requester ?? requester;`,
      },
    ],
    foundBy: ['scopes hold', ...wrongReplies],
  },
  {
    name: 'slow node: clients ignore its advice',
    source: 'a failure detector takes any reply for service',
    breaks: 'reads keep waiting for a slow follower',
    patches: [
      { file: 'packages/client/src/failover/node-choice.ts', find: 'connection.advice !== null', replace: 'false' },
    ],
    foundBy: ['latency recovers'],
  },
  {
    name: 'slow node: no comparison with the peers',
    source: 'only a minority can be slow',
    breaks: 'the leader hands over although all disks are equally slow',
    patches: [
      {
        file: 'packages/node/src/slowness/slow-rule.ts',
        find: 'const SLOW_FACTOR = ',
        replace: 'const SLOW_FACTOR = 0 * ',
      },
    ],
    foundBy: ['hand-overs stay few'],
  },
  {
    name: 'slow node: pending requests are stranded',
    source: 'a throttled node may lose its clients before it finds itself slow',
    breaks: 'requests stay on the old connection, while later ones are served by a healthy node',
    patches: [
      {
        file: 'packages/client/src/failover/leaving.ts',
        find: "reason === 'slow' || (reason === 'voluntary' && connection.advice === 'slow')",
        replace: "connection.advice === 'slow'",
      },
      { file: 'packages/client/src/failover/leaving.ts', find: 'request.sentAtMs <= sentByMs', replace: 'false' },
    ],
    foundBy: ['pending requests follow a move', 'a minority fails no request'],
  },
];
