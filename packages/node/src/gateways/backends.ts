/** This node as its HTTP and Redis listeners see it: from before it has opened its disk, and across in-process restarts. */
import type { Backend } from '@holdfast/frontend';
import type { HttpBackend } from '@holdfast/http';
import type { Meters } from '@holdfast/monitoring';
import { RequestError } from '@holdfast/protocol';
import { type RedisBackend, SharedState } from '@holdfast/redis';
import { atTurnEnd } from '@holdfast/transport';
import type { Member } from '../member.ts';
import type { ServingNode } from '../running-node.ts';
import { processGauges } from '../status/process-gauges.ts';

export interface CurrentNode {
  /** Undefined while the node starts or restarts. */
  member: Member | undefined;
  /** Set once it serves for the first time. */
  node: ServingNode | undefined;
}

const starting = 'this node is starting';

export function httpBackend(backend: Backend, current: CurrentNode, meters: Meters): HttpBackend {
  const member = (): Member => {
    if (current.member === undefined) throw new RequestError({ code: 'NOT_READY', problem: starting });
    return current.member;
  };
  return {
    ...backend,
    meters,
    status: () => member().status(),
    overview: () => member().observation.overview(),
    notReady: async (probe) => (current.member === undefined ? starting : current.member.observation.problem(probe)),
    gauges: () => ({ process: processGauges(), member: current.member?.observation.gauges() }),
  };
}

export function sharedRedisState(current: CurrentNode): SharedState {
  return new SharedState(
    {
      reachable: () => current.member?.redisPeers.sharingState() ?? [],
      request: (nodeId, body) =>
        current.member?.redisPeers.askState(nodeId, body) ?? Promise.reject(new Error(starting)),
    },
    Math.random,
  );
}

export function redisBackend(backend: Backend, current: CurrentNode, shared: SharedState): RedisBackend {
  return {
    ...backend,
    shared,
    soon: atTurnEnd,
    random: Math.random,
    otherPorts: async () => current.member?.redisPeers.otherPorts() ?? [],
    publishElsewhere: (channel, message, database) => current.member?.redisPeers.publish([channel, message, database]),
    get timeMs() {
      return current.member?.timeMs ?? Date.now();
    },
  };
}
