/** The HTTP port of a node: health probes, metrics, the session API, and the dashboard. */
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { hostname } from 'node:os';
import type { TLSSocket } from 'node:tls';
import { splitHostPort, tcpKeepAlive } from '@holdfast/base';
import {
  clientCertificateProblem,
  type ListenerSlots,
  listenAt,
  OpenSockets,
  ServedCertificate,
} from '@holdfast/frontend';
import { invalid, limits, problemOf } from '@holdfast/protocol';
import type { HttpBackend } from './backend.ts';
import { clusterRoutes } from './cluster/cluster-routes.ts';
import { dashboard } from './dashboard/dashboard.ts';
import type { AccessPolicy } from './exchange/admission.ts';
import { Bodies, HELD_BYTES_MAX } from './exchange/body.ts';
import { ClientBuffers } from './exchange/client-buffers.ts';
import { exchange } from './exchange/exchange.ts';
import { rejectMalformed } from './exchange/malformed.ts';
import { Router } from './exchange/router.ts';
import { metrics } from './metrics/metrics.ts';
import { withDocument } from './openapi/document.ts';
import { probes } from './probes/probes.ts';
import { sessionRoutes } from './sessions/routes.ts';
import type { HttpSettings } from './settings.ts';

/** A client that has not sent all request headers within this time is disconnected, to free its slot. */
const HEAD_TIMEOUT_MS = 10_000;
/** The time limit for receiving a whole request, including the largest body. */
const REQUEST_TIMEOUT_MS = 60_000;
/**
 * How long an idle connection stays open. This exceeds the usual idle timeout of load balancers. If the node closed
 * first, a balancer could send a request just as the connection closes.
 */
const KEEP_ALIVE_MS = 75_000;
const CHECK_EVERY_MS = 2_000;
const CONNECTIONS_MAX = 4_096;
/** The memory of an idle connection, without and with TLS. */
const bytesPerConnection = { plain: 16_384, tls: 65_536 };
/** Above this share of the connection limit, idle connections are closed, so that probes can still connect. */
const CROWDED_SHARE = 0.9;
/** The size limit of a request line plus headers: a percent-encoded Redis key of 32 KiB, and 16 KiB of headers. */
const HEAD_BYTES_MAX = 112 * 1_024;

export class HttpListener {
  readonly #server: Server;
  readonly #sockets: OpenSockets;
  /** `host:port` it listens on. */
  readonly address: string;

  private constructor(server: Server, sockets: OpenSockets, address: string) {
    this.#server = server;
    this.#sockets = sockets;
    this.address = address;
  }

  /**
   * Logs a warning and returns undefined if an optional listener cannot bind.
   * @throws {RequestError} VALIDATION
   */
  static async open(settings: HttpSettings, backend: HttpBackend): Promise<HttpListener | undefined> {
    const certificate = await ServedCertificate.read(settings, 'http', backend.report);
    const { memory, connections } = backend.requests.resources;
    const connectionBytes = bytesPerConnection[certificate === undefined ? 'plain' : 'tls'];
    const slots = connections.listener('http', settings.connectionsMax ?? CONNECTIONS_MAX, connectionBytes);
    const server = createServerFor(certificate, slots);
    const sockets = new OpenSockets(server, slots);
    backend.requests.pauses.waitFor(() => sockets.hasBacklog);
    const accepted = certificate === undefined ? 'connection' : 'secureConnection';
    server.prependListener(accepted, (socket: Socket) => ClientBuffers.track(socket, memory));
    const names = new Set(
      [splitHostPort(settings.listen).host, ...ownNames(), ...(settings.names ?? [])].map((name) => name.toLowerCase()),
    );
    const accessPolicy: AccessPolicy = {
      authenticator: backend.authenticator,
      // Also accept the names in the TLS certificate. They belong to this node, so DNS rebinding cannot use them.
      isOwnName: (name) => names.has(name) || certificate?.current.isFor(name) === true,
      isEncrypted: certificate !== undefined,
      checkCertificate(socket) {
        const problem = certificate?.verifiesClients ? clientCertificateProblem(socket as TLSSocket) : undefined;
        if (problem !== undefined) slots.countTlsFailure(problem, socket.remoteAddress);
        return problem;
      },
    };
    const routes = [...probes(backend), metrics(backend), ...clusterRoutes(backend), ...sessionRoutes(backend)];
    const router = new Router([dashboard, ...withDocument(routes)]);
    const heldBytesMax = memory.share(1 / 8, limits.frameBytesMax, HELD_BYTES_MAX);
    const bodies = new Bodies(heldBytesMax, (sizeBytes) => memory.allocated(sizeBytes));
    const ports = { router, accessPolicy, requests: backend.requests, bodies };
    server.on('request', (request, response) => void exchange(request, response, ports));
    server.on('clientError', rejectMalformed);
    let address: string;
    try {
      address = await listenAt(server, settings.listen);
    } catch (error) {
      const isTaken = error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';
      const problem = `HTTP cannot listen on ${settings.listen}: ${isTaken ? 'the port is in use' : problemOf(error)}`;
      const hint = 'choose another --http HOST:PORT, or --http none';
      if (settings.isOptional !== true) throw invalid(problem, hint);
      backend.report('warn', `${problem}; ${hint}`);
      return undefined;
    }
    certificate?.renewOn(server as TlsServer, settings.certificateCheckMs);
    backend.meters.info.provide('http-certificate', () => ({
      httpCertificateNotBeforeMs: certificate?.validity.notBeforeMs,
      httpCertificateNotAfterMs: certificate?.validity.notAfterMs,
      httpCertificateIsClientCa: certificate?.validity.isClientCa,
      httpCertificateProblem: certificate?.reloadProblem,
    }));
    return new HttpListener(server, sockets, address);
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#sockets.destroy();
    await closed;
  }
}

function createServerFor(certificate: ServedCertificate | undefined, slots: ListenerSlots): Server {
  const options = {
    headersTimeout: HEAD_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    keepAliveTimeout: KEEP_ALIVE_MS,
    connectionsCheckingInterval: CHECK_EVERY_MS,
    maxHeaderSize: HEAD_BYTES_MAX,
    noDelay: true,
    ...tcpKeepAlive,
  };
  const server =
    certificate === undefined
      ? createServer(options)
      : createTlsServer({
          ...options,
          handshakeTimeout: HEAD_TIMEOUT_MS,
          ...certificate.serverOptions,
          // Probes have no client certificate, so certificates are checked per request instead of in the handshake.
          rejectUnauthorized: false,
        });
  server.on('connection', () => {
    if (slots.open > slots.max * CROWDED_SHARE) server.closeIdleConnections();
  });
  return server;
}

/** This machine's host name, with and without its domain. */
function ownNames(): readonly string[] {
  const whole = hostname();
  return [whole, whole.replace(/\..*/, '')];
}
