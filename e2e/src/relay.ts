/** A TCP relay that delays both directions, in place of a network between the members. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { freePort } from '../../test-kit/src/free-port.ts';

export interface Relay extends Disposable {
  readonly address: string;
  roundTripMs: number;
}

export interface RelayOptions {
  /** Where it listens. */
  readonly host: string;
  /** Whether connections from this IP address are delayed. */
  readonly delays: (from: string) => boolean;
}

/** @param target `host:port`. A request through the relay and its response take `roundTripMs` longer. */
export async function startRelay(
  target: string,
  roundTripMs: number,
  options: RelayOptions = { host: '127.0.0.1', delays: () => true },
): Promise<Relay> {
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
    const isDelayed = options.delays(inbound.remoteAddress ?? '');
    forward(inbound, outbound, isDelayed ? Math.ceil : () => 0);
    forward(outbound, inbound, isDelayed ? Math.floor : () => 0);
  });
  const port = await freePort();
  await once(server.listen(port, options.host), 'listening');
  const relay: Relay = {
    address: `${options.host}:${port}`,
    roundTripMs,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  return relay;
}
