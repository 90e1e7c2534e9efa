/** A TCP relay that delays both directions, in place of a network between the members. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { freePort } from './free-port.ts';

export interface Relay extends Disposable {
  readonly address: string;
}

/** @param target `host:port`. A request through the relay and its response take `roundTripMs` longer. */
export async function startRelay(target: string, roundTripMs: number): Promise<Relay> {
  const [host = '', targetPort = ''] = target.split(':');
  const sockets = new Set<Socket>();
  // Timers of the same duration fire in order.
  const forward = (from: Socket, to: Socket, delayMs: number): void => {
    const later = (action: () => void) => (delayMs === 0 ? action() : setTimeout(action, delayMs));
    sockets.add(from);
    from.on('data', (bytes) => later(() => to.writable && to.write(bytes)));
    from.on('error', () => undefined);
    from.on('close', () => {
      sockets.delete(from);
      later(() => to.end());
    });
  };
  const server = createServer({ noDelay: true }, (inbound) => {
    const outbound = connect({ host, port: Number(targetPort), noDelay: true });
    forward(inbound, outbound, Math.ceil(roundTripMs / 2));
    forward(outbound, inbound, Math.floor(roundTripMs / 2));
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    address: `127.0.0.1:${port}`,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
