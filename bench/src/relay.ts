/** A TCP relay that delays both directions, in place of a network between the members. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { freePort } from '../../e2e/src/free-port.ts';

export interface Relay extends Disposable {
  readonly address: string;
  roundTripMs: number;
}

/** @param target `host:port`. A request through the relay and its response take `roundTripMs` longer. */
export async function startRelay(target: string, roundTripMs: number): Promise<Relay> {
  const [host = '', targetPort = ''] = target.split(':');
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket, round: (delayMs: number) => number): void => {
    // Each timer runs the oldest action, which keeps the order when the delay changes.
    const actions: (() => void)[] = [];
    const runOldest = () => actions.shift()?.();
    const later = (action: () => void): void => {
      actions.push(action);
      const delayMs = round(relay.roundTripMs / 2);
      if (delayMs === 0) runOldest();
      else setTimeout(runOldest, delayMs);
    };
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
    forward(inbound, outbound, Math.ceil);
    forward(outbound, inbound, Math.floor);
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const relay: Relay = {
    address: `127.0.0.1:${port}`,
    roundTripMs,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  return relay;
}
