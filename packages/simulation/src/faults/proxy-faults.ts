import type { ProxyMachine } from '../proxies/proxy-machine.ts';
import { type Fault, installed, type Target } from './fault.ts';

/** A scheduled crash happens within this many of the proxy's next frames and replies. */
const EFFECTS_MAX = 20;
/**
 * Partition lengths. They are close to the timeouts after which a proxy switches nodes, fails a command, or stops
 * trusting a cached token.
 */
const cutsMs = [300, 1_500, 5_500, 12_000];

export const proxyFaults = {
  'proxy-crash': (target) => {
    const { nemesis } = target.world.random;
    const proxy = someProxy(target);
    const mode = nemesis.pick(['kill', 'power cut', 'at an effect', 'restart']);
    if (mode === 'at an effect') proxy?.incarnation?.crashAtEffect(1 + nemesis.below(EFFECTS_MAX));
    else if (mode === 'restart') void proxy?.stop().then(() => proxy.start());
    else proxy?.crash(mode === 'power cut');
    return () => proxy?.start();
  },

  'proxy-pause': (target) => {
    const incarnation = someProxy(target)?.incarnation;
    incarnation?.pause();
    return () => incarnation?.resume();
  },

  /** Cuts a proxy off from some or all nodes. Often only responses are delayed, so its writes still take effect. */
  'proxy-partition': (target) => {
    const { network, random, scheduler, profile, counts } = target.world;
    const { nemesis } = random;
    const proxy = someProxy(target);
    if (proxy === undefined) return undefined;
    const share = nemesis.pick([0.5, 1]);
    const mode = nemesis.pick(['responses', 'responses', 'requests', 'both', 'broken']);
    counts.proxyPartitions += 1;
    const lengthMs = Math.min(nemesis.pick(cutsMs), 0.6 * profile.faultMs);
    for (const { name } of installed(target).filter((node) => node === target.aim || nemesis.chance(share))) {
      const setLinks = (state: 'open' | 'stalled' | 'broken'): void => {
        if (mode !== 'responses') network.setLink(proxy.name, name, state);
        if (mode !== 'requests') network.setLink(name, proxy.name, state);
      };
      setLinks(mode === 'broken' ? 'broken' : 'stalled');
      // Reopen the links at different times, so that requests held on one arrive after later requests on another.
      scheduler.after(nemesis.between(0.8, 1.2) * lengthMs, () => setLinks('open'));
    }
    return undefined;
  },
} satisfies Record<string, Fault>;

function someProxy({ world, cluster: { proxies } }: Target): ProxyMachine | undefined {
  const honest = proxies.filter(({ isCompromised }) => !isCompromised);
  return proxies.length === 0 ? undefined : world.random.nemesis.pick([...proxies, ...honest, ...honest]);
}
