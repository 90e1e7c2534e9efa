/**
 * Handles one HTTP request: rejects cross-site callers, finds the route, authenticates unless the route is public, runs
 * the handler, and sends its response or error. The body is read only when the handler asks for it.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Grant, type RequestService, Sender, withTool } from '@holdfast/frontend';
import { failureOf } from '@holdfast/protocol';
import { browserError } from '../dashboard/browser-errors.ts';
import { type AccessPolicy, admit, refuseForeignPages } from './admission.ts';
import { adviceFor } from './advice.ts';
import { type Bodies, dropRest } from './body.ts';
import { ClientBuffers } from './client-buffers.ts';
import { whenEnded } from './ending.ts';
import { reconnectResponse } from './event-source.ts';
import { failed, type HttpResponse, json, statusFor } from './http-response.ts';
import { MeteredRequester } from './metered-requester.ts';
import { queryOf } from './query.ts';
import { Refusal, refused } from './refusal.ts';
import type { Method } from './route.ts';
import type { Router } from './router.ts';

/** The dependencies shared by all requests of a listener. */
export interface Ports {
  readonly router: Router;
  readonly accessPolicy: AccessPolicy;
  readonly requests: RequestService;
  readonly bodies: Bodies;
}

/** Tracks whether the client has gone. A half-close counts as gone, because the HTTP server can no longer respond. */
class HttpSender extends Sender {
  readonly #socket: Socket;

  constructor(socket: Socket, { pauses, clock }: RequestService) {
    super(pauses, clock.monotonicMs());
    this.#socket = socket;
  }

  override isLate(nowMs: number): boolean {
    const { destroyed, readableEnded, errored } = this.#socket;
    // A client's own close comes with an `end` or an error.
    if (destroyed && !readableEnded && !errored) this.onDisconnected();
    // Pass `false` to record an orderly close, not a reset. A disconnected client's writes are dropped after a timeout,
    // but after an orderly close, each completed operation restarts that timeout. This lets a request with several
    // writes, such as a bulk deletion, finish.
    if (!this.#socket.readable) this.onClose(nowMs, false);
    return super.isLate(nowMs);
  }
}

/** Never rejects, because no caller could handle the error. */
export async function exchange(request: IncomingMessage, response: ServerResponse, ports: Ports): Promise<void> {
  const result = await dispatch(request, response, ports).catch(
    (error: unknown) => reconnectResponse(request, error) ?? browserError(request, error) ?? failed(error),
  );
  ports.bodies.release(request);
  try {
    if (!request.complete) await dropRest(request);
    await send(request, response, result);
  } catch {
    // The client is gone, or a streamed body failed. Closing the connection signals the truncation.
    response.destroy();
  }
}

async function dispatch(
  request: IncomingMessage,
  response: ServerResponse,
  { router, accessPolicy, requests, bodies }: Ports,
): Promise<HttpResponse> {
  const sender = new HttpSender(request.socket, requests);
  ClientBuffers.of(request.socket)?.onRequest(sender);
  refuseForeignPages(request, accessPolicy);
  const method = (request.method === 'HEAD' ? 'GET' : request.method) as Method;
  const url = request.url ?? '';
  const [path = ''] = url.split('?', 1);
  const found = router.find(method, path);
  const { access, unverifiedResponse, promptsForLogin } = 'route' in found ? found.route : {};
  let grant: Grant | undefined;
  try {
    // Authenticate before a 404 or 405 too, so that unauthenticated callers cannot discover routes.
    if (access !== 'anyone') grant = await admit(request, accessPolicy, promptsForLogin);
  } catch (error) {
    if (unverifiedResponse !== undefined && statusFor(error) === 503) return unverifiedResponse;
    throw error;
  }
  const principal = grant && withTool(grant.principal, request.headers['holdfast-tool']);
  if (grant?.verifier !== undefined) {
    // Close the connection if its token is revoked. Otherwise an event stream or a slow upload would outlive the token.
    const unwatch = accessPolicy.authenticator.watch(grant, () => sender.disconnect(() => request.socket.destroy()));
    whenEnded(response, unwatch);
  }
  if (!('route' in found)) return found.length === 0 ? notFound(path) : methodNotAllowed(method, found);
  const { route, parts } = found;
  const requester = principal && new MeteredRequester(requests, principal, undefined, sender);
  let receivedBytes = 0;
  try {
    const result = await route.handle({
      get requester() {
        if (requester === undefined) throw new Error(`${route.path} does not authenticate its callers`);
        return requester;
      },
      parts,
      query: queryOf(url.slice(path.length + 1), request.headers),
      headers: request.headers,
      get signal() {
        return signalOfEnd(response);
      },
      async body(sizeBytesMax) {
        const wasComplete = request.complete;
        const body = await bodies.read(request, sizeBytesMax);
        if (!wasComplete) sender.onRequest(requests.clock.monotonicMs());
        receivedBytes = body.length;
        return body;
      },
    });
    const { body } = result;
    const sentBytes = typeof body === 'string' || body instanceof Uint8Array ? body.length : 0;
    requester?.finish(receivedBytes, sentBytes, undefined);
    return result;
  } catch (error) {
    const failure = failureOf(error);
    requester?.finish(receivedBytes, 0, failure.code);
    if (failure.code !== 'FORBIDDEN' || principal === undefined) throw error;
    const advice = (error instanceof Refusal && error.advice) || adviceFor(failure);
    throw new Refusal(statusFor(error), failure, { ...advice, role: principal.role });
  }
}

/** A signal that aborts when the response ends. It is created on demand, because most routes respond at once. */
function signalOfEnd(response: ServerResponse): AbortSignal {
  const gone = new AbortController();
  whenEnded(response, () => gone.abort());
  return gone.signal;
}

async function send(request: IncomingMessage, response: ServerResponse, result: HttpResponse): Promise<void> {
  const { status, headers, body: given } = result;
  // Given a long string, the socket would keep both it and an encoded copy until they are sent.
  const body = typeof given === 'string' && given.length > 16_384 ? Buffer.from(given) : given;
  const isWhole = typeof body === 'string' || body instanceof Uint8Array;
  const sizeBytes = isWhole ? Buffer.byteLength(body) : 0;
  const buffers = ClientBuffers.of(request.socket);
  // Unread body bytes would be parsed as the next request, so the connection must close.
  const isUnread = !request.complete;
  response.writeHead(status, {
    ...headers,
    ...(isWhole && status !== 304 && { 'content-length': sizeBytes }),
    ...(isUnread && { connection: 'close' }),
    'x-content-type-options': 'nosniff',
    'cache-control': String(headers['cache-control'] ?? 'no-store'),
  });
  if (request.method === 'HEAD') response.end();
  else if (isWhole) response.end(body);
  else {
    // Send the headers now, because the first chunk may take long.
    response.flushHeaders();
    await pipeline(Readable.from(buffers?.stream(body) ?? body, { highWaterMark: 1 }), response);
  }
  buffers?.onResponse(response, sizeBytes);
}

function notFound(path: string): HttpResponse {
  const hint = `${hintAt(path)}see GET /v1/openapi.json for the available endpoints`;
  return json({ error: { code: 'NOT_FOUND', message: `no endpoint matches ${path}`, hint, retryable: false } }, 404);
}

/** Gives advice for session IDs that do not survive unchanged in a URL path. */
function hintAt(path: string): string {
  if (/^\/v1\/(sessions\/)?$/.test(path)) return 'pass the ids "." and ".." in the query, as in /v1/sessions/-?id=..; ';
  return /^\/v1\/sessions\/[^/]+\/.+/.test(path) ? 'encode a slash in an id as %2F; ' : '';
}

function methodNotAllowed(method: string, methods: readonly Method[]): HttpResponse {
  const result = failed(
    refused(405, `method ${method} is not allowed for this endpoint`, `use ${methods.join(' or ')}`),
  );
  return { ...result, headers: { ...result.headers, allow: methods.join(', ') } };
}
