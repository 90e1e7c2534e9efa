import { expressLogins } from '@holdfast/express-logins';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { createClient } from 'redis';
import { devicesPage, errorPage, loginPage } from './pages.js';

// The local cluster's proxy also listens on port 6378, in case a Redis of yours has 6379.
const url = process.env.REDIS_URL ?? 'redis://127.0.0.1:6378';
const { host } = new URL(url);
const port = Number(process.env.PORT ?? 3000);

const client = createClient({ url, disableOfflineQueue: true });
let isConnected = true;
client.on('ready', () => {
  isConnected = true;
});
client.on('error', (error) => {
  exitIfRefused(error);
  if (isConnected) console.error(`Waiting for Holdfast at ${host}. Start it with: npm start`);
  isConnected = false;
});
await client.connect();
await client.ping().catch(exitIfRefused);

function exitIfRefused(error) {
  if (!/^(NOAUTH|WRONGPASS)/.test(error.message)) return;
  console.error(`Holdfast at ${host} requires a valid token. Set REDIS_URL=redis://:TOKEN@${host}`);
  process.exit(1);
}

const store = new RedisStore({ client });
const app = express();
app.use(session({ store, secret: 'change me', resave: false, saveUninitialized: false, cookie: { sameSite: 'lax' } }));
app.use(expressLogins({ url, prefix: 'shop:', store, user: (data) => data.user }));

app.get('/', async (req, res) => {
  res.send(req.session.user ? devicesPage(req.session.user, await req.logins.devices()) : loginPage());
});

app.post('/login', async (req, res) => {
  req.session.user = 'ann'; // A real application checks her password first.
  await req.logins.start({ isAuthenticated: true });
  res.redirect('/');
});

app.post('/logout', (req, res, next) => {
  req.session.destroy((error) => (error ? next(error) : res.redirect('/')));
});

app.use((error, _req, res, _next) => {
  console.error(error.message);
  res.status(503).send(errorPage());
});

app.listen(port, '127.0.0.1', (error) => {
  if (error) throw error;
  console.log(`Open http://127.0.0.1:${port}`);
});
