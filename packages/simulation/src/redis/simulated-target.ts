import { localPrincipal, Requester } from '@holdfast/frontend';
import type { Machine } from '../cluster/machine.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { RedisTarget } from './redis-workload.ts';
import { connectRedis } from './simulated-socket.ts';

/** All clients send at the start of a period, so that few commands make many races. */
const periodMs = 400;
const spreadMs = 8;

export function simulatedTarget({ scheduler }: World, machines: readonly Machine[], random: Random): RedisTarget {
  return {
    nowMs: () => scheduler.nowMs,
    sleep: (durationMs) => scheduler.sleep(durationMs),
    pause: () =>
      scheduler.sleep((random.chance(0.3) ? 0 : periodMs - (scheduler.nowMs % periodMs)) + random.between(0, spreadMs)),
    connect: () => connectRedis(random.pick(machines)),
    withNative: (use) => withRequester(random.pick(machines), use),
  };
}

/** Uses a node's request service, as its HTTP listener does. Rejects if the node is down or dies. */
export function withRequester<T>(machine: Machine, use: (requester: Requester) => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const requests = machine.node?.requests;
    if (requests === undefined) throw new Error('the node is down');
    const forget = machine.onDeath(() => reject(new Error('the node died')));
    machine.life?.enter(
      () =>
        void use(new Requester(requests, localPrincipal('native')))
          .then(resolve, reject)
          .finally(forget),
    );
  });
}
