/** The dialler that clients use. It connects to nodes directly over TLS, without loading libp2p. */
import { formatAddress, parseAddress } from './address.ts';
import { DirectConnections } from './direct-connections.ts';
import { dialDirectly } from './direct-dial.ts';
import { TransportError } from './errors.ts';
import { defaultHostLimits } from './limits.ts';
import { names } from './names.ts';
import type { Dialler } from './ports.ts';

function closed(): TransportError {
  return new TransportError({ code: 'CLOSED', problem: 'the transport is closed' });
}

/** Opens nothing before the first dial. Its sockets keep the process alive until it is closed, unless `unref` is set. */
export function createDialler({ unref = false }: { readonly unref?: boolean } = {}): Dialler {
  const connections = new DirectConnections(defaultHostLimits.frameBytesMax, { unref });
  let isClosed = false;
  let releaseNames: (() => void) | undefined;
  return {
    async dial(text, protocol, options) {
      const target = parseAddress(text);
      const address = formatAddress(target);
      const peerId = options.peerId ?? target.peerId;
      if (target.peerId !== undefined && target.peerId !== peerId) {
        throw new TransportError({ code: 'WRONG_PEER', address, expected: peerId ?? null, actual: target.peerId });
      }
      if (isClosed) throw closed();
      releaseNames ??= names.retain();
      const signal = options.signal ?? AbortSignal.timeout(defaultHostLimits.dialTimeoutMs);
      const channel = await dialDirectly(connections, { ...target, peerId }, protocol, signal);
      if (!isClosed) return channel;
      const error = closed();
      channel.abort(error);
      throw error;
    },
    close() {
      isClosed = true;
      releaseNames?.();
      return connections.close();
    },
  };
}
