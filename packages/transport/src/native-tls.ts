/**
 * libp2p's TLS 1.3, directly on the socket. The official encrypter passes each write through a JavaScript duplex
 * stream, and creates a certificate per connection. Here Node's TLS owns the socket, the writes of one event loop turn
 * share one system call, and a host reuses its certificate. The wire format is the same
 * (https://github.com/libp2p/specs/blob/master/tls/tls.md).
 */
import { Socket } from 'node:net';
import { connect, type SecureContext, TLSSocket } from 'node:tls';
import {
  type ConnectionEncrypter,
  type MessageStream,
  type SecureConnectionOptions,
  type SecuredConnection,
  type StreamMuxerFactory,
  UnexpectedPeerError,
  type Upgrader,
} from '@libp2p/interface';
import { peerOf } from './certificate.ts';
import type { OwnContext } from './secure-context.ts';
import { TlsStream } from './tls-stream.ts';
import { afterTurnEnd } from './turn.ts';

/** A connection that is idle for this long is dead, because yamux sends a keepalive every 30 s. */
const INACTIVITY_TIMEOUT_MS = 120_000;
/**
 * Bytes that TLS buffers before it signals backpressure, which limits the bytes sent per event loop turn. Node's types
 * omit this TLS option.
 */
const tuning = { highWaterMark: 1_048_576 };

interface Components {
  readonly upgrader: Upgrader;
}

export function nativeTls(context: OwnContext): (components: Components) => ConnectionEncrypter {
  return (components) => new NativeTls(components, context);
}

class NativeTls implements ConnectionEncrypter {
  readonly protocol = '/tls/1.0.0';
  readonly #components: Components;
  readonly #context: OwnContext;

  constructor(components: Components, context: OwnContext) {
    this.#components = components;
    this.#context = context;
  }

  secureInbound(connection: MessageStream, options: SecureConnectionOptions = {}): Promise<SecuredConnection> {
    return this.#secure(connection, options, (socket, secureContext) => {
      return new TLSSocket(socket, {
        secureContext,
        isServer: true,
        requestCert: true,
        // Certificates are self-signed; the peer id inside is what is checked.
        rejectUnauthorized: false,
        ...tuning,
        ALPNCallback: ({ protocols }) => protocols.find((name) => name === 'libp2p' || this.#muxers().has(name)),
      });
    });
  }

  secureOutbound(connection: MessageStream, options: SecureConnectionOptions = {}): Promise<SecuredConnection> {
    return this.#secure(connection, options, (socket, secureContext) => {
      const muxers = options.skipStreamMuxerNegotiation === true ? [] : [...this.#muxers().keys()];
      return connect({
        socket,
        secureContext,
        rejectUnauthorized: false,
        ...tuning,
        ALPNProtocols: [...muxers, 'libp2p'],
      });
    });
  }

  #muxers(): Map<string, StreamMuxerFactory> {
    return this.#components.upgrader.getStreamMuxers();
  }

  async #secure(
    connection: MessageStream,
    options: SecureConnectionOptions,
    wrap: (socket: Socket, context: SecureContext) => TLSSocket,
  ): Promise<SecuredConnection> {
    // Take the socket synchronously, before libp2p consumes bytes of the TLS handshake.
    const socket = takeSocket(connection);
    const context = await this.#context();
    options.signal?.throwIfAborted();
    if (socket.destroyed) throw new Error('the socket closed during the handshake');
    const secured = wrap(socket, context);
    // Resetting the socket while TLS holds its handle crashes Node 20, so close it normally instead.
    socket.resetAndDestroy = () => {
      secured.destroy();
      return socket;
    };
    try {
      await handshake(secured, options.signal);
      const certificate = secured.getPeerX509Certificate();
      if (certificate === undefined) throw new Error('the peer sent no certificate');
      const remotePeer = await peerOf(certificate);
      // Check now, because the `TlsStream` created below would miss a close event that has already fired.
      if (connection.status !== 'open') throw new Error('the socket closed during the handshake');
      if (options.remotePeer?.equals(remotePeer) === false) throw new UnexpectedPeerError();
      secured.setTimeout(INACTIVITY_TIMEOUT_MS, () => secured.destroy(new Error('the connection is unresponsive')));
      corkTurns(secured);
      const streamMuxer = this.#muxers().get(secured.alpnProtocol || '');
      return {
        connection: new TlsStream(secured, connection),
        remotePeer,
        ...(streamMuxer === undefined ? {} : { streamMuxer }),
      };
    } catch (error) {
      secured.destroy();
      throw error;
    }
  }
}

/** Takes exclusive control of a TCP connection's socket, and puts back the bytes that libp2p has read ahead. */
function takeSocket(connection: MessageStream): Socket {
  // libp2p's types omit the socket, and the buffer of bytes read beyond the protocol negotiation.
  const { socket, readBuffer } = connection as { socket?: unknown; readBuffer?: EarlyBytes };
  if (!(socket instanceof Socket) || readBuffer === undefined) throw new Error('this connection is not over TCP');
  socket.removeAllListeners('data');
  socket.pause();
  if (readBuffer.byteLength > 0) {
    socket.unshift(readBuffer.slice());
    readBuffer.consume(readBuffer.byteLength);
  }
  // The raw socket no longer sees activity, so the idle timeout moves to the TLS socket.
  socket.setTimeout(0);
  return socket;
}

interface EarlyBytes {
  readonly byteLength: number;
  slice(): Uint8Array;
  consume(bytes: number): void;
}

function handshake(secured: TLSSocket, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => fail(new Error('the handshake timed out'));
    const onClose = (): void => fail(new Error('the peer closed the connection during the handshake'));
    const settle = (): void => {
      signal?.removeEventListener('abort', onAbort);
      secured.off('secure', onSecure);
      secured.off('close', onClose);
    };
    const onSecure = (): void => {
      settle();
      resolve();
    };
    const fail = (error: Error): void => {
      settle();
      reject(error);
    };
    // Never removed: an error without a listener would end the process.
    secured.on('error', fail);
    secured.on('close', onClose);
    secured.on('secure', onSecure);
    signal?.addEventListener('abort', onAbort);
  });
}

/** Buffers writes until the event loop turn ends, so that all streams' frames and window updates are sent together. */
function corkTurns(secured: TLSSocket): void {
  const write = secured.write.bind(secured) as (chunk: Uint8Array) => boolean;
  let corked = false;
  const uncork = (): void => {
    corked = false;
    secured.uncork();
  };
  // Only `TlsStream` writes here, and it passes no encoding or callback.
  secured.write = (chunk: Uint8Array | string): boolean => {
    if (!corked) {
      corked = true;
      secured.cork();
      afterTurnEnd(uncork);
    }
    return write(chunk as Uint8Array);
  };
}
