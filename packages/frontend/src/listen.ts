import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { joinHostPort, listenOnHost, splitHostPort } from '@holdfast/base';

export function isSocketPath(address: string): boolean {
  return address.startsWith('/');
}

/** @returns the bound address, with the actual port if port 0 was requested */
export async function listenAt(server: Server, address: string): Promise<string> {
  const tcp = isSocketPath(address) ? undefined : splitHostPort(address);
  if (tcp === undefined) await once(server.listen({ path: address }), 'listening');
  else await listenOnHost(tcp.host, (chosen) => once(server.listen(tcp.port, chosen), 'listening'));
  // From now on only `accept` can fail, as when descriptors run out. That loses one connection, not the server.
  server.on('error', () => {});
  return tcp === undefined ? address : joinHostPort(tcp.host, (server.address() as AddressInfo).port);
}
