import type { AddressInfo, Server } from 'node:net';
import { joinHostPort, splitHostPort } from '@holdfast/base';

/** @returns the `host:port` that was taken, as port 0 takes a free one */
export async function listenAt(server: Server, address: string): Promise<string> {
  const { host, port } = splitHostPort(address);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, host, () => {
      server.off('error', reject);
      resolve();
    });
  });
  const { port: taken } = server.address() as AddressInfo;
  return joinHostPort(host, taken);
}
