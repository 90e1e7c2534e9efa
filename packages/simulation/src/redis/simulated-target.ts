import { Requester, rootPrincipal } from '@holdfast/frontend';
import { RequestError } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { rootSecret } from '../cluster/platform.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { RespClient } from './resp-client.ts';
import { connectRedis } from './simulated-socket.ts';
import { logIn } from './tenants.ts';

/** Time is divided into periods. Clients mostly send at the start of one, so that even a few commands produce many races. */
const PERIOD_MS_MIN = 400;
/**
 * With several workloads, periods are lengthened until at most this many fit in `profile.faultMs`, to bound the run's
 * cost.
 */
const SHARED_PERIODS = 8;
const SPREAD_MS = 8;

export interface RedisTarget {
  nowMs(): number;
  sleep(durationMs: number): Promise<void>;
  /** Waits between two bursts of a client. */
  pause(): Promise<void>;
  /** Connects to a random node or proxy. */
  connect(): RespClient;
}

/** @param key if given, connections may use the token of this key's tenant */
export function simulatedTarget(world: World, machines: readonly Machine[], random: Random, key = ''): RedisTarget {
  const { scheduler, proxies, profile } = world;
  const periodMs = Math.max(PERIOD_MS_MIN, profile.companions.length > 0 ? profile.faultMs / SHARED_PERIODS : 0);
  return {
    nowMs: () => scheduler.nowMs,
    sleep: (durationMs) => scheduler.sleep(durationMs),
    pause() {
      const restMs = random.chance(0.3) ? 0 : periodMs - (scheduler.nowMs % periodMs);
      return scheduler.sleep(Math.max(restMs, world.idleUntilMs - scheduler.nowMs) + random.between(0, SPREAD_MS));
    },
    connect() {
      const client = connectRedis(proxies.route(random.pick(machines)));
      if (key !== '' && world.tenants.size > 0) void logIn(world, client, key, random);
      // AUTH is optional for local clients, so test both ways.
      else if (random.chance(0.3)) void client.send('AUTH', rootSecret.toString());
      return client;
    },
  };
}

/**
 * Uses a node's request service, as its HTTP listener does.
 * Rejects with UNREACHABLE if the node is down, and with OUTCOME_UNKNOWN if it dies.
 */
export function withRequester<T>(machine: Machine, use: (requester: Requester) => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const requests = machine.node?.requests;
    if (requests === undefined) throw new RequestError({ code: 'UNREACHABLE', addresses: [], problem: 'it is down' });
    const forget = machine.onDeath(() => reject(new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: '' })));
    machine.incarnation?.enter(
      () =>
        void use(new Requester(requests, rootPrincipal('http')))
          .then(resolve, reject)
          .finally(forget),
    );
  });
}
