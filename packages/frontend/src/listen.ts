import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { joinHostPort, listenOnHost, splitHostPort } from '@holdfast/base';

/** Whether an address is the path of a Unix socket. */
export function isSocketPath(address: string): boolean {
  return address.startsWith('/');
}

/** @returns the `host:port` that was taken, as port 0 takes a free one */
export async function listenAt(server: Server, address: string): Promise<string> {
  const tcp = isSocketPath(address) ? undefined : splitHostPort(address);
  if (tcp === undefined) await once(server.listen({ path: address }), 'listening');
  else await listenOnHost(tcp.host, (chosen) => once(server.listen(tcp.port, chosen), 'listening'));
  // From now on only `accept` can fail, as without descriptors. That loses one connection, and the server goes on.
  server.on('error', () => {});
  return tcp === undefined ? address : joinHostPort(tcp.host, (server.address() as AddressInfo).port);
}
