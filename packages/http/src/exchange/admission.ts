/** Who may ask what over HTTP. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { isLoopbackAddress, localPrincipal, type Principal, rootPrincipal, standingOf } from '@holdfast/frontend';
import { type Failure, RequestError } from '@holdfast/protocol';
import { Refusal } from './refusal.ts';
import type { Access } from './route.ts';

export interface Door {
  /** The cluster's secret; undefined: only this machine is served. */
  readonly token: Uint8Array | undefined;
  /** Whether this port may be asked under a name, beside addresses and `localhost`. */
  readonly isOwnName: (name: string) => boolean;
  readonly isEncrypted: boolean;
}

/**
 * Refuses what a web page of somebody else sends: a browser tells its `Origin`, or that the page is of another site, and a
 * page that rebinds its name to our address tells that name as `Host`.
 * @throws {RequestError} NOT_AUTHORISED
 */
export function refuseForeignPages({ headers, method }: IncomingMessage, { isOwnName, isEncrypted }: Door): void {
  const { host = '', origin } = headers;
  const name = nameIn(host);
  if (host !== '' && isIP(name) === 0 && name !== 'localhost' && !isOwnName(name)) {
    throw forbidden(
      `this port is not asked under the name ${name}`,
      `use its address, or start the node with --http-name ${name}`,
    );
  }
  if (origin !== undefined && !isOf(origin, host, isEncrypted)) {
    throw forbidden(`pages of ${origin} may not ask this port`, 'ask it from a server, or from its own pages');
  }
  // A link to a page of ours may be anywhere. An image or a script that names one of ours comes without an origin.
  const site = headers['sec-fetch-site'];
  const isLink = method === 'GET' && headers['sec-fetch-mode'] === 'navigate';
  if (origin === undefined && (site === 'cross-site' || site === 'same-site') && !isLink) {
    throw forbidden('pages of other sites may not ask this port', 'ask it from a server, or from its own pages');
  }
}

/** Without the port, the brackets of an IPv6 address and the dot of a whole name. */
function nameIn(host: string): string {
  return host
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')
    .toLowerCase();
}

/** Whether a page of that origin came from here. What is not encrypted here may be so in front of a proxy. */
function isOf(origin: string, host: string, isEncrypted: boolean): boolean {
  return origin === `https://${host}` || (!isEncrypted && origin === `http://${host}`);
}

/** @throws {RequestError} NOT_AUTHORISED */
export function admit(access: Access, request: IncomingMessage, { token, isEncrypted }: Door): Principal | undefined {
  if (access === 'anyone') return undefined;
  const { headers, socket } = request;
  const given = tokenIn(headers.authorization);
  const isNear = isLoopbackAddress(socket.remoteAddress);
  const from = isForwarded(headers) ? undefined : socket.remoteAddress;
  // Where there is no token, none can be wrong.
  const standing = standingOf(from, token === undefined && isNear ? undefined : given, token);
  if (standing === 'shut') {
    throw forbidden('this node serves its own machine only', "start it with --token-file and the cluster's secret");
  }
  if (!isEncrypted && !isNear) {
    throw forbidden(
      'sessions are told to other machines only over TLS',
      'start the node with --http-cert and --http-key, or ask from its own machine',
    );
  }
  if (standing === 'member') return (given === undefined ? localPrincipal : rootPrincipal)(socket.remoteAddress ?? '');
  throw new RequestError(
    notAuthorised(
      standing === 'unknown' ? 'a token is needed' : 'the token is not the one of this cluster',
      "send the cluster's token: Authorization: Bearer TOKEN",
    ),
  );
}

/** As a Bearer token, or as the password that a browser asks for. Header lines are bytes, which Node.js tells as Latin-1. */
function tokenIn(authorization = ''): Uint8Array | undefined {
  const [, scheme = '', given = ''] = /^(Bearer|Basic) +(.*?) *$/i.exec(authorization) ?? [];
  if (given === '') return undefined;
  if (scheme.toLowerCase() === 'bearer') return Buffer.from(given, 'latin1');
  const login = Buffer.from(given, 'base64');
  return login.subarray(login.indexOf(':') + 1);
}

/** By a proxy on this machine, for somebody who may be anywhere. */
function isForwarded(headers: IncomingHttpHeaders): boolean {
  return headers.forwarded !== undefined || headers['x-forwarded-for'] !== undefined || headers.via !== undefined;
}

/** No token would help. */
function forbidden(problem: string, hint: string): RequestError {
  return new Refusal(403, notAuthorised(problem, hint));
}

function notAuthorised(problem: string, hint: string): Failure {
  return { code: 'NOT_AUTHORISED', problem, hint };
}
