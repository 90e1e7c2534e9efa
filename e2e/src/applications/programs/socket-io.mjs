// Follows the recipe of Socket.IO. A change is acknowledged once it has reached a client of another server.
import { once } from 'node:events';
import { io as connect } from 'socket.io-client';

const [sender, receiver] = [createSocketServer(), createSocketServer().listen(0)];
await once(receiver.httpServer, 'listening');
const socket = connect(`ws://127.0.0.1:${receiver.httpServer.address().port}`, { transports: ['websocket'] });

/** Pub/sub delivers at most once, so it emits again until the subscription is back. */
export async function onChange() {
  const name = crypto.randomUUID();
  const emit = () => sender.emit(name);
  const timer = setInterval(emit, 500);
  emit();
  await once(socket, name, { signal: AbortSignal.timeout(10_000) }).finally(() => clearInterval(timer));
}
