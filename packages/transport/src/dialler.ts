/** How clients reach nodes: directly, and through libp2p those that know nothing else. That is loaded only then. */
import { formatAddress, parseAddress } from './address.ts';
import { dialDirectly, NoDirectLink } from './direct-dial.ts';
import { DirectLinks } from './direct-link.ts';
import { TransportError } from './errors.ts';
import { defaultHostLimits } from './limits.ts';
import type { Channel, Dialler, Host } from './ports.ts';
import { monotonicMs } from './timers.ts';

/** A node that was reached through libp2p is asked again for a direct link after this long: it may be a newer one now. */
const libp2pMs = 60_000;
const placesMax = 1_024;

/** What worked last at each address, for all of the process: for ever, or until a time on the clock of `monotonicMs`. */
const doors = new Map<string, 'direct' | number>();

function remember(address: string, door: 'direct' | number): void {
  if (doors.size >= placesMax) doors.clear();
  doors.set(address, door);
}

/** For tests, in which one address serves unrelated programs in turn. */
export function forgetAddresses(): void {
  doors.clear();
}

function closed(): TransportError {
  return new TransportError({ code: 'CLOSED', problem: 'the transport is closed' });
}

/** Opens nothing before the first dial. Close it, or its sockets keep the process alive. */
export function createDialler(): Dialler {
  return new DirectDialler();
}

class DirectDialler implements Dialler {
  readonly #links = new DirectLinks(defaultHostLimits.frameBytesMax);
  #libp2p: Promise<Host> | undefined;
  #isClosed = false;

  async dial(text: string, protocol: string, options: { peerId?: string; signal?: AbortSignal }): Promise<Channel> {
    const target = parseAddress(text);
    const address = formatAddress(target);
    const peerId = options.peerId ?? target.peerId;
    if (target.peerId !== undefined && target.peerId !== peerId) {
      throw new TransportError({ code: 'WRONG_PEER', address, expected: peerId ?? null, actual: target.peerId });
    }
    if (this.#isClosed) throw closed();
    const signal = options.signal ?? AbortSignal.timeout(defaultHostLimits.dialTimeoutMs);
    const door = doors.get(address);
    if (typeof door !== 'number' || door < monotonicMs()) {
      try {
        const channel = await dialDirectly(this.#links, { ...target, peerId }, protocol, signal);
        remember(address, 'direct');
        return this.#unlessClosed(channel);
      } catch (error) {
        if (!(error instanceof NoDirectLink)) throw error;
        // It has understood before, so it is more likely to be ending than to be an older one now.
        if (doors.get(address) === 'direct') {
          doors.delete(address);
          throw new TransportError({ code: 'UNREACHABLE', address, problem: error.message }, { cause: error });
        }
      }
    }
    // Nobody would close a host that is made now.
    if (this.#isClosed) throw closed();
    const host = await this.#host();
    const channel = await host.dial(text, protocol, { ...options, signal });
    remember(address, monotonicMs() + libp2pMs);
    return channel;
  }

  #unlessClosed(channel: Channel): Channel {
    if (!this.#isClosed) return channel;
    const error = closed();
    channel.abort(error);
    throw error;
  }

  /** It takes half a second of a processor to load. */
  #host(): Promise<Host> {
    this.#libp2p ??= import('./libp2p-host.ts')
      .then(({ createHost }) => createHost({}))
      .catch((error: unknown) => {
        // The next dial tries once more: the process may have had too many files open.
        this.#libp2p = undefined;
        throw error;
      });
    return this.#libp2p;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const host = await this.#libp2p?.catch(() => undefined);
    await Promise.all([this.#links.close(), host?.close()]);
  }
}
