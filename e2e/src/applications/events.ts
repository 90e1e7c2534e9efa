/** What happens to the store while all applications are in use. */
import assert from 'node:assert/strict';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { cut } from '../mixed-history/network.ts';
import type { Deployment } from './deployment.ts';
import { HoldfastDeployment, hourMs } from './holdfast-deployment.ts';
import type { Host } from './hosts.ts';
import { ProxyDeployment } from './proxy-deployment.ts';

export type EventName =
  'calm' | 'kill' | 'freeze' | 'partition' | 'drain' | 'restart' | 'clocks' | 'quorum' | 'proxy-restart';

/** The events that no route can hide from an application. */
export const outages: readonly string[] = ['quorum', 'proxy-restart', 'lost-writes'] satisfies (
  | EventName
  | 'lost-writes'
)[];

interface Size {
  /** How many of the four victims are hit. */
  readonly rounds: number;
  /** How long a freeze, a partition or a lost quorum lasts. */
  readonly silentMs: number;
}

/** The full silence is longer than most libraries retry by default, and the short one longer than most wait for a reply. */
export const sizes = { full: { rounds: 4, silentMs: 15_000 }, short: { rounds: 2, silentMs: 6_000 } };

/** @param served resolves once every application has served more requests, and reports those that do not */
type Event = (deployment: Deployment, served: () => Promise<void>, size: Size) => Promise<void>;

const calmMs = 3_000;

/** In Holdfast, the victims are the host in use as a follower, and then each node as the leader. In Valkey, the primary. */
function inTurn(fault: (victim: Host, ...context: Parameters<Event>) => Promise<void>): Event {
  return async (deployment, served, size) => {
    for (const host of [undefined, ...deployment.hosts].slice(0, size.rounds)) {
      let victim = await deployment.hostInUse();
      if (deployment instanceof HoldfastDeployment) {
        await deployment.makeLeader(host ?? deployment.hosts.find((other) => other !== victim) ?? victim);
        victim = host ?? victim;
      }
      await fault(victim, deployment, served, size);
      await deployment.settle();
      await sleep(calmMs);
    }
  };
}

export const events: Readonly<Record<EventName, Event>> = {
  // The control: what a library does without any fault.
  calm: (_deployment, _served, { silentMs }) => sleep(silentMs),
  async restart(deployment) {
    for (const host of deployment.hosts) {
      await deployment.stop(host, 'SIGTERM');
      deployment.start(host);
      await deployment.settle();
    }
  },
  async drain(deployment) {
    for (const [at, host] of deployment.hosts.entries()) {
      await deployment.drain(host);
      // It stops at once, while it still serves its connections, and after it has closed them.
      await sleep(at * 4_000);
      await deployment.stop(host, 'SIGTERM');
      deployment.start(host);
      await deployment.settle();
    }
  },
  // Clocks that are ahead expire what an application saves with an absolute time, so that case precedes the load.
  async clocks(deployment, served) {
    assert.ok(deployment instanceof HoldfastDeployment, "the runner cannot set Valkey's clocks: choose other --events");
    for (const errorMs of [-2 * hourMs, 0]) await deployment.setClocks(errorMs).then(served);
  },
  kill: inTurn(async (victim, deployment, served) => {
    await deployment.stop(victim, 'SIGKILL');
    await served();
    deployment.start(victim);
  }),
  async quorum(deployment, _served, { silentMs }) {
    const master = await deployment.master();
    const survivor = deployment.hosts.find((host) => host !== master);
    const victims = deployment.hosts.filter((host) => host !== survivor);
    await Promise.all(victims.map((host) => deployment.stop(host, 'SIGKILL')));
    await sleep(silentMs);
    for (const host of victims) deployment.start(host);
    await deployment.settle();
  },
  async 'proxy-restart'(deployment, served) {
    assert.ok(deployment instanceof ProxyDeployment, 'this route has no proxy: choose other --events');
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) await deployment.restartProxy(signal).then(served);
  },
  freeze: inTurn(async (victim, deployment, served, { silentMs }) => {
    for (const { child } of deployment.serversOn(victim)) child.kill('SIGSTOP');
    await Promise.all([sleep(silentMs), served()]);
    for (const { child } of deployment.serversOn(victim)) child.kill('SIGCONT');
  }),
  // Clients still reach the victim.
  partition: inTurn(async (victim, { hosts }, served, { silentMs }) => {
    const others = hosts.filter((host) => host !== victim);
    await using _ = await cut(others.flatMap((other) => [[victim, other] as const, [other, victim] as const]));
    await Promise.all([sleep(silentMs), served()]);
  }),
};
