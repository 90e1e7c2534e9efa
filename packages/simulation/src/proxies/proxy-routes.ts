import type { RequestService } from '@holdfast/frontend';
import { definitionOfCode } from '@holdfast/protocol';
import type { Profile } from '../faults/profile.ts';
import type { RedisServer } from '../redis/simulated-socket.ts';
import type { Counts } from '../world/counts.ts';
import type { Random } from '../world/random.ts';

/** The fraction of proxied connections with `isRestricted` that use the compromised proxy. */
const COMPROMISED_SHARE = 0.4;

export interface ProxyServer extends RedisServer {
  /** The proxy treats every caller as root, so only the nodes enforce roles and scopes. */
  readonly isCompromised: boolean;
}

interface Dependencies {
  readonly profile: Profile;
  readonly random: { readonly proxies: Random };
  readonly counts: Counts;
}

export function isProxy(server: RedisServer): server is ProxyServer {
  return 'isCompromised' in server;
}

/** Decides which Redis clients use a proxy. Without proxies, it draws no random numbers. */
export class ProxyRoutes {
  readonly machines: ProxyServer[] = [];
  /** The proxy-only operations of the client protocol that have reached a node. */
  readonly operations = new Set<string>();
  readonly #world: Dependencies;

  constructor(world: Dependencies) {
    this.#world = world;
  }

  get honest(): ProxyServer[] {
    return this.machines.filter(({ isCompromised }) => !isCompromised);
  }

  /**
   * Where a Redis client connects: to this node, or to a proxy instead.
   * @param isRestricted the client has a token with limited rights, and can cope with the refusal of a whole pipeline
   */
  route<Node extends RedisServer>(node: Node, isRestricted = false, avoided?: RedisServer): Node | ProxyServer {
    const { profile, random, counts } = this.#world;
    if (this.machines.length === 0 || !random.proxies.chance(profile.proxyShare)) return node;
    const isCompromised = isRestricted && random.proxies.chance(COMPROMISED_SHARE);
    counts[isCompromised ? 'compromisedProxyClients' : 'proxyClients'] += 1;
    const fitting = this.machines.filter((machine) => machine.isCompromised === isCompromised);
    return random.proxies.pick(fitting.length > 1 ? fitting.filter((machine) => machine !== avoided) : fitting);
  }

  watch(requests: RequestService, onStreamUpdate: () => void): void {
    const submitEncoded = requests.submitEncoded.bind(requests);
    requests.submitEncoded = (client, wire, ...rest) => {
      const type = definitionOfCode(wire.operationCode)?.type;
      if (type?.startsWith('redis-')) this.operations.add(type);
      if (type === 'redis-stream-update') onStreamUpdate();
      submitEncoded(client, wire, ...rest);
    };
  }
}
