import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { joinHostPort, listenOnHost, splitHostPort } from '@holdfast/base';

/** @returns the `host:port` that was taken, as port 0 takes a free one */
export async function listenAt(server: Server, address: string): Promise<string> {
  const { host, port } = splitHostPort(address);
  await listenOnHost(host, (chosen) => once(server.listen(port, chosen), 'listening'));
  // From now on only `accept` can fail, as without descriptors. That loses one connection, and the server goes on.
  server.on('error', () => {});
  const { port: taken } = server.address() as AddressInfo;
  return joinHostPort(host, taken);
}
