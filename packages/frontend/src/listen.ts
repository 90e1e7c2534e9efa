import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { joinHostPort, splitHostPort } from '@holdfast/base';

/** Whether an address is the path of a Unix socket. */
export function isSocketPath(address: string): boolean {
  return address.startsWith('/');
}

/** @returns the `host:port` that was taken, as port 0 takes a free one */
export async function listenAt(server: Server, address: string): Promise<string> {
  const where = isSocketPath(address) ? { path: address } : splitHostPort(address);
  await once(server.listen(where), 'listening');
  // From now on only `accept` can fail, as without descriptors. That loses one connection, and the server goes on.
  server.on('error', () => {});
  return 'path' in where ? address : joinHostPort(where.host, (server.address() as AddressInfo).port);
}
