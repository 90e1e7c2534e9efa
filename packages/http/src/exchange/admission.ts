/** Authentication and cross-site protection for HTTP requests. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { isLoopback, joinHostPort, withoutIPv4Mapping } from '@holdfast/base';
import { type Authenticator, type Grant, passwordCredential } from '@holdfast/frontend';
import { type Failure, RequestError } from '@holdfast/protocol';
import { Refusal } from './refusal.ts';

export interface AccessPolicy {
  readonly authenticator: Authenticator;
  /** Whether a name is allowed in the Host header. IP addresses and `localhost` always are. */
  readonly isOwnName: (name: string) => boolean;
  readonly isEncrypted: boolean;
  /** Returns the problem if a required client certificate is missing or invalid, and counts it in the TLS failure metric. */
  readonly checkCertificate?: (socket: Socket) => string | undefined;
}

/**
 * Rejects requests that another site's web page makes through a browser. The `Origin` or `Sec-Fetch-Site` header
 * reveals such a request. A page that uses DNS rebinding appears to be same-origin, but has an unknown name in `Host`.
 * @throws {RequestError} NOT_AUTHORISED
 */
export function refuseForeignPages(
  { headers, method }: IncomingMessage,
  { isOwnName, isEncrypted }: AccessPolicy,
): void {
  const { host = '', origin } = headers;
  const name = nameIn(host);
  if (host !== '' && isIP(name) === 0 && name !== 'localhost' && !isOwnName(name)) {
    throw forbidden(
      `Host header ${name} is not allowed`,
      `use the node's IP address, or start the node with --http-name ${name}`,
    );
  }
  if (origin !== undefined && !isOf(origin, host, isEncrypted)) {
    throw forbidden(
      `cross-origin requests from ${origin} are not allowed`,
      "send the request from a server or from the node's dashboard",
    );
  }
  // Any site may link to any route. Cross-site images, scripts and frames carry no Origin, and are rejected here.
  const { 'sec-fetch-site': site, 'sec-fetch-mode': mode, 'sec-fetch-dest': destination = 'document' } = headers;
  const isLink = method === 'GET' && mode === 'navigate' && destination === 'document';
  if (origin === undefined && (site === 'cross-site' || site === 'same-site') && !isLink) {
    throw forbidden(
      'cross-site requests are not allowed',
      "send the request from a server or from the node's dashboard",
    );
  }
}

/** Strips the port, IPv6 brackets and any trailing dot from a Host header. */
function nameIn(host: string): string {
  return host
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')
    .toLowerCase();
}

/** Whether `origin` is this host. Even without TLS, an `https` origin matches, because a reverse proxy may terminate TLS. */
function isOf(origin: string, host: string, isEncrypted: boolean): boolean {
  return origin === `https://${host}` || (!isEncrypted && origin === `http://${host}`);
}

/** @throws {RequestError} NOT_AUTHORISED; NOT_READY or NO_QUORUM when the node cannot verify a token now */
export async function admit(
  { headers, socket }: IncomingMessage,
  { authenticator, isEncrypted, checkCertificate }: AccessPolicy,
  promptsForLogin = false,
): Promise<Grant> {
  const [remoteAddress, remotePort] = [withoutIPv4Mapping(socket.remoteAddress), socket.remotePort ?? 0];
  const isOnLoopback = isLoopback(remoteAddress);
  if (!isEncrypted && !isOnLoopback) {
    throw forbidden('remote access requires TLS', 'start the node with --token-file, --http-cert and --http-key');
  }
  const problem = checkCertificate?.(socket);
  if (problem !== undefined) throw forbidden(problem, 'connect with a certificate from a CA in --http-client-ca');
  const caller = {
    address: joinHostPort(remoteAddress, remotePort),
    isLocal: isOnLoopback && !isForwarded(headers),
    promptsForLogin,
  };
  const given = tokenIn(headers.authorization);
  try {
    return await authenticator.authenticate(caller, given === undefined ? [] : [passwordCredential(given)]);
  } catch (error) {
    if (!(error instanceof RequestError) || error.code !== 'NOT_AUTHORISED') throw error;
    if (!caller.isLocal && authenticator.rootSecrets.length === 0) throw new Refusal(403, error.failure);
    throw new RequestError(notAuthorised(error.message, 'send a valid token: Authorization: Bearer TOKEN'));
  }
}

/**
 * Extracts a Bearer token or a Basic password. Node.js decodes headers as Latin-1, so encoding a Bearer token as
 * Latin-1 restores the bytes that the client sent.
 */
function tokenIn(authorization = ''): Uint8Array | undefined {
  const [, scheme = '', given = ''] = /^(Bearer|Basic) +(.*?) *$/i.exec(authorization) ?? [];
  if (given === '') return undefined;
  if (scheme.toLowerCase() === 'bearer') return Buffer.from(given, 'latin1');
  const login = Buffer.from(given, 'base64');
  return login.subarray(login.indexOf(':') + 1);
}

/** Matches the names of headers that proxies, meshes and CDNs add, such as Forwarded, X-Real-IP and CF-Connecting-IP. */
const forwardingHeader = /forwarded|^via$|^x-(envoy|original)-|(real|client|connecting|originating|remote)-?(ip|addr)/;

/** Detects a request relayed by a local proxy, whose real caller may be remote. */
function isForwarded(headers: IncomingHttpHeaders): boolean {
  return Object.keys(headers).some((name) => forwardingHeader.test(name));
}

/** Uses status 403 instead of 401, because no token would help. */
function forbidden(problem: string, hint: string): RequestError {
  return new Refusal(403, notAuthorised(problem, hint));
}

function notAuthorised(problem: string, hint: string): Failure {
  return { code: 'NOT_AUTHORISED', problem, hint };
}
