/** A listener that a service manager holds, so that connections wait in the kernel while the proxy restarts. */
import { once } from 'node:events';
import { fstatSync, readFileSync } from 'node:fs';
import type { AddressInfo, Server } from 'node:net';
import { isLoopback, joinHostPort } from '@holdfast/base';
import { invalid, problemOf } from '@holdfast/protocol';

/** Overrides Node.js's default listen backlog of 511 connections. The kernel caps this at its own limit. */
const BACKLOG = 65_535;

/**
 * Resolves to the listener's address, before any connection is accepted.
 * @param expected the address of `--redis`, if that was given
 * @throws {RequestError} VALIDATION
 */
export async function listenOnInherited(server: Server, fd: number, expected: string | undefined): Promise<string> {
  await once(server.listen({ fd }, BACKLOG), 'listening').catch((error) => {
    throw invalid(
      `the inherited descriptor is not a TCP or Unix listener: ${problemOf(error)}`,
      'use ListenStream= and Accept=no in the socket unit',
    );
  });
  // Ignore later errors: only `accept` can still fail, and that loses just one connection.
  server.on('error', () => {});
  const tcp = server.address() as AddressInfo | null;
  const address = tcp === null ? (socketPathOf(fd) ?? `/dev/fd/${fd}`) : joinHostPort(tcp.address, tcp.port);
  if (expected === undefined || expected === address || (tcp !== null && isLocalhost(expected, tcp))) return address;
  server.close();
  throw invalid(
    `--redis ${expected} conflicts with the inherited listener on ${address}`,
    'omit --redis, or change ListenStream= in the socket unit',
  );
}

function isLocalhost(expected: string, { address, port }: AddressInfo): boolean {
  return expected === `localhost:${port}` && isLoopback(address);
}

/**
 * Looks up a Unix socket's path, which Node.js does not expose. Returns undefined if the socket is abstract or in
 * another network namespace.
 */
function socketPathOf(fd: number): string | undefined {
  try {
    const line = new RegExp(`^(?:\\S+ +){6}${fstatSync(fd).ino} (/.*)$`, 'm');
    return line.exec(readFileSync('/proc/self/net/unix', 'utf8'))?.[1];
  } catch {
    return undefined;
  }
}
