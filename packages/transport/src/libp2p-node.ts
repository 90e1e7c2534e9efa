/** Creates and configures the libp2p node that a `Host` wraps. */

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { listenOnHost, tcpKeepAlive } from '@holdfast/base';
import { generateKeyPair } from '@libp2p/crypto/keys';
import type { Libp2p } from '@libp2p/interface';
import { peerIdFromPrivateKey } from '@libp2p/peer-id';
import { tcp } from '@libp2p/tcp';
import { createLibp2p, type Libp2pOptions } from 'libp2p';
import { BACKLOG, type CopyDescriptor } from './acceptors.ts';
import { type Address, formatAddress, parseAddress } from './address.ts';
import { DirectListener } from './direct-listener.ts';
import { problemOf, TransportError } from './errors.ts';
import type { GossipComponents } from './gossip.ts';
import { guardedTcp } from './guarded-tcp.ts';
import { decodePrivateKey } from './identity.ts';
import type { HostLimits } from './limits.ts';
import { toMultiaddr } from './multiaddr.ts';
import { muxerFactory } from './muxer.ts';
import { names } from './names.ts';
import { nativeTls } from './native-tls.ts';
import type { Gossip } from './ports.ts';
import { quietLogger } from './quiet-logger.ts';
import { ownContext } from './secure-context.ts';

export interface HostOptions {
  /** `host:port` to accept connections on; port 0 takes a free one. Without it the host only dials, and starts faster. */
  readonly listen?: string;
  /** A key from `generatePrivateKey`. Default: a new, temporary identity. */
  readonly privateKey?: Uint8Array | undefined;
  /** Take part in gossip; only a listening host can. Default false. */
  readonly gossip?: boolean;
  readonly limits?: Partial<HostLimits>;
  /**
   * Duplicates the listening descriptor, so that a flood of connections is accepted faster. Node.js accepts only one
   * connection per descriptor in each event loop turn.
   */
  readonly copyDescriptor?: CopyDescriptor;
}

export interface RunningNode {
  readonly libp2p: Libp2p;
  /** The IP address and port it listens on. */
  readonly address: string | undefined;
  readonly gossip: Gossip | undefined;
  /** Accepts clients that connect over TLS without libp2p. Undefined if the node only dials. */
  readonly directListener: DirectListener | undefined;
}

/**
 * @throws {TransportError} `ADDRESS_IN_USE`, `INVALID_ADDRESS`
 */
export async function startNode(settings: HostOptions, limits: HostLimits): Promise<RunningNode> {
  const { listen, privateKey, gossip: withGossip, copyDescriptor } = settings;
  const identity = privateKey === undefined ? await generateKeyPair('Ed25519') : decodePrivateKey(privateKey);
  const context = ownContext(identity);
  // Without `ipv6Only: false`, libp2p would refuse IPv4 on `[::]`, unlike Holdfast's other listeners.
  const listenOpts = { noDelay: true, ...tcpKeepAlive, ipv6Only: false };
  const transport = tcp({
    dialOpts: { noDelay: true, ...tcpKeepAlive, ...names.connectOptions },
    listenOpts,
    backlog: BACKLOG,
  });
  const base: Libp2pOptions = {
    privateKey: identity,
    transports: [transport],
    connectionEncrypters: [nativeTls(context)],
    streamMuxers: [
      () =>
        muxerFactory({
          maxInboundStreams: 1_024,
          maxOutboundStreams: 1_024,
          // A paused stream may still receive a full window. The read buffer must hold that, or the stream is reset.
          streamOptions: { maxStreamWindowSize: 1_048_576, maxReadBufferLength: 8 * 1_048_576 },
        }),
    ],
    connectionManager: {
      maxConnections: limits.connectionsMax,
      maxIncomingPendingConnections: limits.pendingConnectionsMax,
      inboundConnectionThreshold: limits.connectionsPerSecondMax,
      inboundUpgradeTimeout: limits.handshakeTimeoutMs,
      inboundStreamProtocolNegotiationTimeout: limits.handshakeTimeoutMs,
      outboundStreamProtocolNegotiationTimeout: limits.dialTimeoutMs,
      dialTimeout: limits.dialTimeoutMs,
      addressDialTimeout: limits.dialTimeoutMs,
      // Callers redial by themselves.
      reconnectRetries: 0,
    },
    // The monitor would open a stream to each peer every 10 s. yamux and our protocols already have keepalives.
    connectionMonitor: { enabled: false },
    logger: quietLogger,
  };
  if (listen === undefined) {
    return { libp2p: await createLibp2p(base), address: undefined, gossip: undefined, directListener: undefined };
  }

  const where = await resolveListen(listen);
  const { noise } = await import('@libp2p/noise');
  const directListener = new DirectListener({
    peerId: peerIdFromPrivateKey(identity).toString(),
    context,
    limits,
    copyDescriptor,
  });
  const options: Libp2pOptions = {
    ...base,
    transports: [guardedTcp(transport, directListener)],
    // In order of preference. TLS runs in native code; noise is for implementations without TLS.
    connectionEncrypters: [nativeTls(context), noise()],
  };
  try {
    const { libp2p, gossip } = await listenOnHost(where.host, async (host) => {
      const listening = { ...options, addresses: { listen: [toMultiaddr({ ...where, host }).toString()] } };
      return withGossip ? startWithGossip(listening) : { libp2p: await createLibp2p(listening), gossip: undefined };
    });
    const port = directListener.port ?? where.port;
    return { libp2p, address: formatAddress({ host: where.host, port }), gossip, directListener };
  } catch (error) {
    throw listenError(error, where);
  }
}

/** Imports the gossip modules on demand, because they are a third of the code that this package would load. */
async function startWithGossip(options: Libp2pOptions): Promise<Pick<RunningNode, 'libp2p' | 'gossip'>> {
  const [{ GossipsubGossip }, { identify }] = await Promise.all([import('./gossip.ts'), import('@libp2p/identify')]);
  let gossip: Gossip | undefined;
  const gossipsub = (components: GossipComponents) => {
    const created = new GossipsubGossip(components);
    gossip = created;
    return created.service;
  };
  const libp2p = await createLibp2p({ ...options, services: { identify: identify(), gossipsub } });
  return { libp2p, gossip };
}

/**
 * Resolves the host name to listen on, which must belong to this machine. If it has several addresses, the first is
 * used, as in `net.Server.listen`. `lookup` can block other lookups in the thread pool, but runs only when the host
 * starts.
 */
async function resolveListen(listen: string): Promise<Pick<Address, 'host' | 'port'>> {
  const { host, port } = parseAddress(listen);
  if (isIP(host) !== 0) return { host, port };
  try {
    return { host: (await lookup(host)).address, port };
  } catch (error) {
    throw new TransportError({ code: 'INVALID_ADDRESS', address: listen, problem: problemOf(error) }, { cause: error });
  }
}

/** libp2p reports why it cannot listen only inside the text of its error. */
function listenError(error: unknown, where: Pick<Address, 'host' | 'port'>): unknown {
  const address = formatAddress(where);
  const text = problemOf(error);
  if (text.includes('EADDRINUSE')) return new TransportError({ code: 'ADDRESS_IN_USE', address }, { cause: error });
  const reason = [
    ['EADDRNOTAVAIL', `it is not an IPv${isIP(where.host)} address of this machine`],
    ['EAFNOSUPPORT', `this machine does not support IPv${isIP(where.host)}`],
    ['EACCES', 'permission denied for this port'],
  ].find(([code]) => code !== undefined && text.includes(code))?.[1];
  if (reason === undefined) return error;
  return new TransportError({ code: 'INVALID_ADDRESS', address, problem: reason }, { cause: error });
}
