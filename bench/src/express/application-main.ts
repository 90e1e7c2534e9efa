/**
 * An Express application with connect-redis, whose requests all share one node-redis connection. It prints its port.
 * Arguments: the Redis address, and then any further arguments of `SESSION.SETUSER`.
 */
import type { AddressInfo } from 'node:net';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { createClient } from 'redis';
import { type Variant, variants } from './variants.ts';

interface Visit {
  userId?: string;
  changes?: number;
  filler?: string;
}

/** With the cookie's attributes, a session then has about 512 bytes. */
const FILLER_BYTES = 380;

const [address, ...userOptions] = process.argv.slice(2);
const client = await createClient({ url: `redis://${address}` })
  .on('error', console.error)
  .connect();

function storeOf({ name, afterSave, readsInstead }: Variant): session.Store {
  const prefix = `${name}:`;
  const store: session.Store = new RedisStore({ client, prefix });
  type Done = (error?: unknown) => void;
  const send = (command: string[], done: Done): void => void client.sendCommand(command).then(() => done(), done);
  if (readsInstead) store.touch = (id, _, done = () => {}) => send(['EXISTS', prefix + id], done);
  if (afterSave === undefined) return store;
  for (const method of ['set', 'touch'] as const) {
    const save = store[method]?.bind(store);
    store[method] = (id: string, data: session.SessionData, done: Done = () => {}) =>
      save?.(id, data, (error?: unknown) => {
        const user = (data as Visit).userId;
        if (error || !user) return done(error);
        send([afterSave, prefix + id, ...(afterSave === 'EXISTS' ? [] : [user, ...userOptions])], done);
      });
  }
  return store;
}

const application = express();
for (const variant of variants) {
  const sessions = session({ store: storeOf(variant), secret: 'benchmark', resave: false, saveUninitialized: false });
  application.get(`/${variant.name}/:action/:user`, sessions, (request, response) => {
    const { action, user } = request.params;
    const visit = request.session as Visit;
    if (action === 'login') Object.assign(visit, { userId: user, filler: 'x'.repeat(FILLER_BYTES) });
    if (action === 'change') visit.changes = (visit.changes ?? 0) + 1;
    response.send(visit.userId ?? 'nobody');
  });
}
// Express reports a failed save only after it has answered, so the visitors would count that request as served.
application.use((error: unknown, _request: unknown, _response: unknown, _next: unknown) => {
  console.error(error);
  process.exit(1);
});
const server = application.listen(0, '127.0.0.1', () => console.log(`port ${(server.address() as AddressInfo).port}`));
// A variant's connections are idle while the others run, and closing one could race with its next request.
server.keepAliveTimeout = 0;
