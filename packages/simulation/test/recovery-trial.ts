/** Measures how long native clients wait through one fault, in virtual time. */
import assert from 'node:assert/strict';
import { Client, type ClientOptions } from '@holdfast/client';
import { type Environment, environmentOption } from '@holdfast/client/internal';
import type { Machine } from '../src/cluster/machine.ts';
import { WALL_START_MS } from '../src/cluster/machine-clock.ts';
import { rootSecret } from '../src/cluster/platform.ts';
import { VirtualCluster, type VirtualClusterOptions } from '../src/cluster/virtual-cluster.ts';

/** `cut off` separates a node from its peers, and `unreachable` from the clients. Neither closes a connection. */
export const faults = ['killed', 'frozen', 'cut off', 'unreachable'] as const;
export type Fault = (typeof faults)[number];
export type Role = 'leader' | 'follower';

export interface TrialOptions extends VirtualClusterOptions {
  /** Between any two hosts. */
  readonly roundTripMs?: number;
}

export interface CountedClient {
  readonly client: Client;
  /** The addresses that it has dialled, in order. */
  readonly dials: readonly string[];
  /** It has given up its first connection. */
  readonly hasMoved: () => boolean;
}

export async function startCluster({ roundTripMs, ...options }: TrialOptions): Promise<VirtualCluster> {
  const cluster = await VirtualCluster.start(options);
  const { network } = cluster.world;
  if (roundTripMs !== undefined) {
    network.conditions = { ...network.conditions, delayMsMin: 0.48 * roundTripMs, delayMsMax: 0.52 * roundTripMs };
  }
  return cluster;
}

export function machineIn(cluster: VirtualCluster, role: Role): Machine {
  const found = cluster.running.find(({ node }) => node.replica.raft.isLeader === (role === 'leader'));
  return found?.machine ?? assert.fail(`there is no ${role}`);
}

export function clientOn(
  { world }: VirtualCluster,
  { hostAddress }: Machine,
  given: Partial<ClientOptions> = {},
): CountedClient {
  const { scheduler } = world;
  const random = world.random.clients;
  const environment: Environment = {
    clock: { monotonicMs: () => scheduler.nowMs, after: (delayMs, run) => scheduler.after(delayMs, run) },
    steadyMs: () => scheduler.nowMs,
    wallMs: () => WALL_START_MS + scheduler.nowMs,
    random: random.next,
    randomBytes: random.bytes,
    soon: (run) => void Promise.resolve().then(run),
  };
  const host = world.clientHost();
  const dials: string[] = [];
  let hasMoved = false;
  const dial: typeof host.dial = async (address, protocol, options) => {
    const isFirst = dials.push(address) === 1;
    const channel = await host.dial(address, protocol, options);
    const abort = channel.abort.bind(channel);
    channel.abort = (error) => {
      hasMoved ||= isFirst;
      abort(error);
    };
    return channel;
  };
  const options = {
    nodes: hostAddress,
    token: rootSecret,
    host: { dial } as typeof host,
    [environmentOption]: environment,
  };
  return {
    client: new Client({ ...options, timeoutMs: 30_000, ...given } as ClientOptions),
    dials,
    hasMoved: () => hasMoved,
  };
}

export function inject({ world, machines }: VirtualCluster, victim: Machine, fault: Fault): void {
  if (fault === 'killed') victim.kill();
  else if (fault === 'frozen') victim.incarnation?.pause();
  else {
    for (const name of fault === 'unreachable' ? ['client'] : machines.map((machine) => machine.name)) {
      world.network.setLink(name, victim.name, 'stalled');
      world.network.setLink(victim.name, name, 'stalled');
    }
  }
}

/**
 * Each of two nodes, the victim and another, has three clients: one writes, one reads, and one only watches.
 * @returns the longest wait of any of them
 */
export async function longestWaitMs(fault: Fault, role: Role, options: TrialOptions): Promise<number> {
  const cluster = await startCluster({ redis: false, ...options });
  const { scheduler } = cluster.world;
  const random = cluster.world.random.clients;
  const victim = machineIn(cluster, role);
  const other = cluster.running.find(({ machine }) => machine !== victim)?.machine ?? assert.fail();
  let faultAtMs = Number.POSITIVE_INFINITY;
  let longestMs = 0;
  const repeat = async (call: () => Promise<unknown>): Promise<void> => {
    for (let startMs = 0; startMs < faultAtMs + 50; await scheduler.sleep(random.between(20, 120))) {
      startMs = scheduler.nowMs;
      await call();
      if (scheduler.nowMs > faultAtMs) longestMs = Math.max(longestMs, scheduler.nowMs - startMs);
    }
  };
  const loops = [victim, other].flatMap((machine) => {
    const [writer, reader] = [clientOn(cluster, machine).client, clientOn(cluster, machine).client];
    let count = 0;
    const increment = async (): Promise<void> =>
      assert.equal((await writer.increment(machine.name, 'n', { create: true }))?.value, ++count);
    return [repeat(increment), repeat(() => reader.get('absent'))];
  });
  const watches = [victim, other].map((machine) => clientOn(cluster, machine).client.watch({ id: 'event' }));
  const publisher = clientOn(cluster, other).client;
  await cluster.complete(Promise.all([...watches.map((watch) => watch.begin()), publisher.get('absent')]));
  const events = Promise.all(watches.map((watch) => watch.next()));
  await cluster.run(random.between(400, 900) + 8 * (options.roundTripMs ?? 0));
  faultAtMs = scheduler.nowMs;
  inject(cluster, victim, fault);
  const delivery = repeat(() => Promise.all([events, publisher.store('event', 1)]));
  await cluster.complete(Promise.all([...loops, delivery]));
  return longestMs;
}
