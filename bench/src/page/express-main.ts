/** The Express application of `applications.ts`. Arguments: the kind of store, and then its URL in each zone. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { createClient } from 'redis';
import { expressLogins } from '../../../packages/adapters/express-logins/src/index.ts';

/** With the cookie's attributes, a session then has about 512 bytes. */
const FILLER_BYTES = 380;
const [kind, ...urls] = process.argv.slice(2);

async function listen(url: string): Promise<number> {
  const client = await createClient({ url }).on('error', console.error).connect();
  // By default, connect-redis ends every page with an EXPIRE, whose cost `bench:express` measures. With its option
  // `disableTouch`, the package would never extend a record, so no check would be due.
  const store = new RedisStore({ client });
  store.touch = async (_id, _session, done) => done?.();
  const application = express();
  application.use(session({ store, secret: 'benchmark', resave: false, saveUninitialized: false }));
  if (kind === 'holdfast')
    application.use(expressLogins({ url, prefix: 'express:', store, user: (data) => Reflect.get(data, 'userId') }));
  application.get('/login/:user/:ttlMs', ({ session, params }, response) => {
    session.cookie.maxAge = Number(params.ttlMs);
    Object.assign(session, { userId: params.user, filler: 'x'.repeat(FILLER_BYTES) });
    response.send(params.user);
  });
  application.get('/page', ({ session }, response) => {
    response.send('userId' in session ? session.userId : 'nobody');
  });
  const server = application.listen(0, '127.0.0.1');
  // Connections are idle while other stores take their turns, and closing one could race with its next request.
  server.keepAliveTimeout = 0;
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

console.log(`ports ${(await Promise.all(urls.map(listen))).join(' ')}`);
