import type { Machine } from '../cluster/machine.ts';
import type { LinkState } from '../host/link.ts';
import { trappedProtocols, type Weather } from '../host/network.ts';
import { type Fault, installed, type Target } from './fault.ts';

export const networkFaults = {
  loss: ({ world }) => changeWeather(world, { lost: world.random.nemesis.pick([0.01, 0.1, 0.4]) }),
  duplication: ({ world }) => changeWeather(world, { duplicated: world.random.nemesis.pick([0.05, 0.5]) }),
  reordering: ({ world }) => changeWeather(world, { reorderMsMax: 40 }),
  delay: ({ world }) => changeWeather(world, { delayMsMax: world.random.nemesis.pick([20, 100, 600]) }),
  unnoticed: ({ world }) => changeWeather(world, { noticed: world.random.nemesis.pick([0, 0.5]) }),

  /** Streams break at random for a while, and so does the next bootstrap request, join and snapshot transfer. */
  'stream-reset': ({ world }) => {
    const { nemesis } = world.random;
    for (const protocol of trappedProtocols) world.network.traps.set(protocol, nemesis.below(nemesis.pick([4, 4, 24])));
    return changeWeather(world, { streamResets: nemesis.pick([0.03, 0.1, 0.3]) });
  },

  /** Two halves that hear nothing of each other. */
  partition: (target) => {
    const { nemesis } = target.world.random;
    const left = new Set(installed(target).filter(() => nemesis.chance(0.5)));
    return setLinks(target, kindOfCut(target), (from, to) => left.has(from) !== left.has(to));
  },

  isolation: (target) => {
    const alone = someone(target);
    return setLinks(target, kindOfCut(target), (from, to) => from === alone || to === alone);
  },

  /** One node hears nothing, or is not heard, by some or by all. */
  'one-way': (target) => {
    const { nemesis } = target.world.random;
    const deaf = someone(target);
    const isDeaf = nemesis.chance(0.5);
    const share = nemesis.pick([0.4, 1]);
    const state = nemesis.pick(['lossy', 'lossy', 'stalled'] as const);
    return setLinks(target, state, (from, to) => (isDeaf ? to : from) === deaf && nemesis.chance(share));
  },

  /** Frames of some links stay on their way, and arrive together. */
  clog: (target) => setLinks(target, 'stalled', () => target.world.random.nemesis.chance(0.3)),
} satisfies Record<string, Fault>;

function changeWeather({ network }: Target['world'], change: Partial<Weather>): () => void {
  const before = network.weather;
  network.weather = { ...before, ...change };
  return () => {
    const now: Record<string, unknown> = { ...network.weather };
    for (const key of Object.keys(change) as (keyof Weather)[]) now[key] = before[key];
    network.weather = now as unknown as Weather;
  };
}

function kindOfCut({ world: { network, random } }: Target): LinkState {
  return random.nemesis.chance(0.6 * network.weather.noticed) ? 'broken' : random.nemesis.pick(['stalled', 'lossy']);
}

function setLinks(target: Target, state: LinkState, isChosen: (from: Machine, to: Machine) => boolean): () => void {
  const { network } = target.world;
  const machines = installed(target);
  const chosen = machines.flatMap((from) =>
    machines.filter((to) => to !== from && isChosen(from, to)).map((to) => [from.name, to.name] as const),
  );
  for (const [from, to] of chosen) network.setLink(from, to, state);
  return () => {
    for (const [from, to] of chosen) network.setLink(from, to, 'open');
  };
}

function someone(target: Target): Machine {
  if (target.aim !== undefined) return target.aim;
  const { leader, machines } = target.cluster;
  const { nemesis } = target.world.random;
  if (leader !== undefined && nemesis.chance(0.5)) return leader.machine;
  const candidates = installed(target);
  return nemesis.pick(candidates.length > 0 ? candidates : machines);
}
