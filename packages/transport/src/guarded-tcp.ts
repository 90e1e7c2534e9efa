import { Server } from 'node:net';
import type { Listener } from '@libp2p/interface';
import type { tcp } from '@libp2p/tcp';
import type { DirectListener } from './direct-listener.ts';

type TcpFactory = ReturnType<typeof tcp>;

/** Wraps libp2p's TCP transport, so that its listeners share their port with a `DirectListener`. */
export function guardedTcp(create: TcpFactory, directListener: DirectListener): TcpFactory {
  return (components) => {
    const transport = create(components);
    const createListener = transport.createListener.bind(transport);
    transport.createListener = (options) => {
      const listener = createListener(options);
      directListener.guard(serverOf(listener));
      return listener;
    };
    return transport;
  };
}

/** Returns a TCP listener's server, which libp2p's types omit. */
function serverOf(listener: Listener): Server {
  const { server } = listener as { server?: unknown };
  if (!(server instanceof Server)) throw new Error('not a TCP listener');
  return server;
}
