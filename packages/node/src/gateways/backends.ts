/** The interfaces through which the HTTP and Redis listeners use this node. They also work while it starts or restarts. */
import type { Backend } from '@holdfast/frontend';
import type { HttpBackend } from '@holdfast/http';
import type { Meters } from '@holdfast/monitoring';
import { RequestError } from '@holdfast/protocol';
import { LocalAccess, type RedisBackend, SharedState } from '@holdfast/redis';
import type { Member } from '../member.ts';
import type { Platform } from '../platform.ts';
import type { ServingNode } from '../running-node.ts';

export interface CurrentNode {
  /** Undefined while the node starts or restarts. */
  member: Member | undefined;
  /** Set once the node first serves requests. */
  node: ServingNode | undefined;
}

const STARTING = 'this node is starting';

export function httpBackend(platform: Platform, backend: Backend, current: CurrentNode, meters: Meters): HttpBackend {
  const member = (): Member => {
    if (current.member === undefined) throw new RequestError({ code: 'NOT_READY', problem: STARTING });
    return current.member;
  };
  return {
    ...backend,
    meters,
    status: () => member().status(),
    overview: () => member().observation.overview(),
    notReady: async (probe, mustVote) =>
      current.member === undefined ? STARTING : current.member.observation.readiness.problem(probe, mustVote),
    gauges: () => ({ process: platform.process.gauges(), member: current.member?.observation.gauges() }),
  };
}

export function sharedRedisState({ clock, random }: Platform, current: CurrentNode): SharedState {
  return new SharedState(
    {
      clock,
      reachable: () => current.member?.redisPeers.connectedPeers() ?? [],
      request: (nodeId, body) =>
        current.member?.redisPeers.queryState(nodeId, body) ?? Promise.reject(new Error(STARTING)),
    },
    random,
  );
}

export function redisBackend(
  { clock, soon, random, randomBytes }: Platform,
  backend: Backend,
  current: CurrentNode,
  shared: SharedState,
  health: RedisBackend['health'],
): RedisBackend & { readonly cluster: LocalAccess } {
  return {
    ...backend,
    shared,
    health,
    isCutOff: () => current.member?.isCutOff === true,
    soon,
    random,
    otherListeners: async () => current.member?.redisPeers.otherListeners() ?? [],
    cluster: new LocalAccess(backend.requests, shared, {
      newPublisher: () => Buffer.from(randomBytes(12)).toString('base64'),
      forward: (publication) => current.member?.redisPeers.forward(publication),
      flushOthers: async () => current.member?.redisPeers.flushOthers(),
    }),
    get timeMs() {
      return current.member?.wallTimeMs ?? clock.wallMs();
    },
  };
}
