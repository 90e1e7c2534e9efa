import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

const dispatcher = 'packages/client/src/dispatcher.ts';
const retriedRequest = 'packages/frontend/src/requests/retried-request.ts';
const failover = 'packages/node/src/requests/failover.ts';
const authenticator = 'packages/frontend/src/authenticator.ts';
const failsOverSoon = ['node.localAttemptMs'];
const endedToken = ['ended tokens are refused'];

/** Bugs in client retries, forwarding and token checks. */
export const requestBugs: readonly PlantedBug[] = [
  {
    name: 'timeout counts as a refusal',
    source: 'a write that was sent may be applied after its caller has stopped waiting',
    breaks: 'the client reports that a write was never sent, although a slow node applies it',
    patches: [
      {
        file: 'packages/client/src/outcome.ts',
        find: ' || (request.connection !== undefined && changesState(request))',
        replace: '',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'resent write gets a new number',
    source: 'Raft thesis §6.3: a retry carries the serial number of the first attempt',
    breaks: 'a write whose reply was lost with its connection is applied twice',
    patches: [
      {
        file: dispatcher,
        find: '    this.#leader.lost(connection);',
        replace: `    for (const request of requests) {
      if (request.settled || request.isRepeat) continue;
      request.inDoubt = false;
      dropIdentity(request);
    }
    this.#leader.lost(connection);`,
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'retry through a peer is a new write',
    source: 'Raft thesis §6.3: a retry carries the serial number of the first attempt',
    breaks: 'a slow INCR is applied through the local replica and through a peer',
    patches: [
      {
        file: retriedRequest,
        find: '      this.#retry(failure);',
        replace: '      this.#ticket = undefined;\n      this.#retry(failure);',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'forwarded write changes its client ID',
    source: 'Raft thesis §6.3: a proxy passes on the identity of the client',
    breaks: 'a write that timed out locally is applied again through a peer',
    patches: [
      {
        file: failover,
        find: '    remote.submitWrite(identity,',
        replace: '    remote.submitWrite({ ...identity, clientId: identity.clientId.toReversed() },',
      },
    ],
    foundBy: wrongReplies,
  },
  {
    name: 'forwarded requests share a number',
    source: 'a request number must not be reused while its reply can still arrive',
    breaks: 'a Redis client gets the reply to the command of another',
    patches: [
      {
        file: 'packages/node/src/requests/forwarding-connection.ts',
        find: 'this.#nextId++',
        replace: 'this.#pending.size',
      },
    ],
    options: { workload: 'counters', nodes: 3, seconds: 10, faults: ['delay', 'one-way'], thresholds: failsOverSoon },
    foundBy: wrongReplies,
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
    foundBy: endedToken,
  },
  {
    name: 'new token revives the connections of its namesake',
    source: 'a name does not identify a credential',
    breaks: 'a revoked token keeps its connections if its name is used again at once',
    patches: [
      {
        file: authenticator,
        find: '!isSame(this.#unexpired(principal.name), verifier)',
        replace: 'this.#unexpired(principal.name) === undefined',
      },
    ],
    foundBy: endedToken,
  },
  {
    name: 'isolated node trusts its tokens forever',
    source: 'a cached authorization needs a lease',
    breaks: 'a node without a quorum serves the open connections of a revoked token',
    patches: [{ file: 'packages/frontend/src/token-view.ts', find: '      this.#hasFailed = true;\n', replace: '' }],
    options: { workload: 'tokens', nodes: 3, seconds: 20, faults: ['duplication'] },
    foundBy: endedToken,
  },
  {
    name: 'grace period for stale reads covers every listener',
    source: 'an exemption must be as narrow as its purpose',
    breaks: 'a node without a quorum accepts a revoked token from Redis and HTTP clients',
    patches: [{ file: authenticator, find: ' && caller.acceptsUnconfirmed', replace: '' }],
    options: { workload: 'tokens', nodes: 3, seconds: 20, faults: ['duplication'] },
    foundBy: endedToken,
  },
  {
    name: 'follower refuses a new token',
    source: 'read-your-writes: a token works on every node once its creation is acknowledged',
    breaks: 'a node that has not applied a new token calls it invalid',
    patches: [
      {
        file: authenticator,
        find: '    // This node may not have applied',
        replace: `    if (grant === undefined) return refuse('the token is invalid');
    // This node may not have applied`,
      },
    ],
    foundBy: ['valid tokens are accepted'],
  },
];
