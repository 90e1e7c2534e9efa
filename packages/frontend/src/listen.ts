import type { AddressInfo, Server } from 'node:net';
import { joinHostPort, splitHostPort } from '@holdfast/base';

/** @returns the `host:port` that was taken, as port 0 takes a free one */
export async function listenAt(server: Server, address: string): Promise<string> {
  const { host, port } = splitHostPort(address);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, host, () => {
      // From now on only `accept` can fail, as without descriptors. That loses one connection, and the server goes on.
      server.off('error', reject).on('error', () => {});
      resolve();
    });
  });
  const { port: taken } = server.address() as AddressInfo;
  return joinHostPort(host, taken);
}
