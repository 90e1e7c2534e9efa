/**
 * Resolves the host name of every outgoing connection, in nodes, clients and the CLI. Each name has at most one lookup
 * in progress, and different names are looked up concurrently. While a lookup is slow or fails temporarily, the name's
 * last known addresses are used.
 */
import { isIP, type LookupFunction } from 'node:net';
import { lookUp } from './dns-lookup.ts';
import { clearTimeout, setTimeout } from './timers.ts';

/** How long a lookup may take before the last known addresses are used. The lookup continues, and updates them. */
export const SLOW_LOOKUP_MS = 250;
const KNOWN_NAMES_MAX = 1_024;

/** @returns at least one IP address @throws an error with the code `ENOTFOUND` if the name does not exist */
export type Lookup = (name: string, signal: AbortSignal) => Promise<readonly string[]>;

interface Pending {
  /** Settles with the result of the lookup, or with the last known addresses. */
  readonly result: Promise<readonly string[]>;
  readonly controller: AbortController;
}

export class NameResolver {
  readonly #lookup: Lookup;
  readonly #pending = new Map<string, Pending>();
  /** The last known addresses of each name, least recently resolved first. */
  readonly #known = new Map<string, readonly string[]>();
  readonly #users = new Set<object>();

  constructor(lookup: Lookup) {
    this.#lookup = lookup;
  }

  /** @returns at least one IP address */
  resolve(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host]);
    const name = host.toLowerCase();
    return (this.#pending.get(name) ?? this.#start(name)).result;
  }

  /**
   * Registers a user of the resolver. The last release cancels all pending lookups, so that they do not keep the
   * process alive.
   * @returns a function that releases this registration
   */
  retain(): () => void {
    const user = {};
    this.#users.add(user);
    return () => {
      if (!this.#users.delete(user) || this.#users.size > 0) return;
      for (const { controller } of this.#pending.values()) controller.abort();
      this.#pending.clear();
    };
  }

  /** Options for `net.connect` and `tls.connect`, which then try each address of the name. */
  readonly connectOptions: { readonly lookup: LookupFunction; readonly autoSelectFamily: true } = {
    autoSelectFamily: true,
    lookup: (host, options, callback) => {
      this.resolve(host).then(
        (addresses) => {
          const [first = ''] = addresses;
          const all = addresses.map((address) => ({ address, family: isIP(address) }));
          if (options.all === true) callback(null, all);
          else callback(null, first, isIP(first));
        },
        (error: NodeJS.ErrnoException) => callback(error, ''),
      );
    },
  };

  #start(name: string): Pending {
    const controller = new AbortController();
    const known = this.#known.get(name);
    const result = new Promise<readonly string[]>((resolve, reject) => {
      const timer = known && setTimeout(() => resolve(known), SLOW_LOOKUP_MS);
      const finish = (): void => {
        clearTimeout(timer);
        if (!controller.signal.aborted) this.#pending.delete(name);
      };
      this.#lookup(name, controller.signal).then(
        (addresses) => {
          finish();
          this.#remember(name, addresses);
          resolve(addresses);
        },
        (error: unknown) => {
          finish();
          // If the name no longer exists, forget its cached addresses, which may belong to another host by now.
          const isDeleted = Object(error).code === 'ENOTFOUND';
          if (isDeleted) this.#known.delete(name);
          if (isDeleted || known === undefined) reject(error);
          else resolve(known);
        },
      );
    });
    const pending = { result, controller };
    this.#pending.set(name, pending);
    return pending;
  }

  #remember(name: string, addresses: readonly string[]): void {
    this.#known.delete(name);
    this.#known.set(name, addresses);
    const [oldest = name] = this.#known.keys();
    if (this.#known.size > KNOWN_NAMES_MAX) this.#known.delete(oldest);
  }
}

/** The resolver of this process, or of this worker thread. */
export const names = new NameResolver(lookUp);
