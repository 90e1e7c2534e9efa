// Express with the manual's files in the working directory, whose libraries it uses. An account's ID is its name.
// `AUTHENTICATION=passport` replaces its own login. With `RESAVE=true`, every request saves its session.
// `ADD_ONS` is described in express-add-ons.mjs.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

const { ADD_ONS, AUTHENTICATION, DISABLE_TOUCH, LIFETIME_S, LOGINS_URL, PORT, PREFIX, RESAVE, TENANT } = process.env;
const REMEMBER_MS = 30 * 86_400_000;
const require = createRequire(resolve('recipe.mjs'));
const recipe = await import(resolve('recipe.mjs'));
if (DISABLE_TOUCH) recipe.store.disableTouch = true;
const { authenticated, logins } = LOGINS_URL ? await import(resolve('logins.mjs')) : {};
const lastingId = (id) => (TENANT ? `${TENANT}:${id}` : id);

if (process.argv[2] === 'transition') {
  await logins.beginTransition(process.argv.slice(3).map(lastingId), REMEMBER_MS / 1_000, {
    tenant: TENANT || undefined,
  });
  process.exit();
}

const call = (object, method, ...words) => promisify(object[method]).call(object, ...words);
const app = require('express')().set('trust proxy', 'loopback');
app.get('/count/:name', (req, res, next) => recipe.client.incr(req.params.name).then((count) => res.json(count), next));
const sessions = require('express-session')({
  store: recipe.store,
  secret: 'keyboard cat',
  resave: RESAVE === 'true',
  saveUninitialized: false,
  cookie: LIFETIME_S ? { maxAge: LIFETIME_S * 1_000 } : {},
});
const addOns = ADD_ONS && (await import('./express-add-ons.mjs'));
if (addOns) app.use('/compressed-first', require('compression')());
app.use(sessions);
if (logins) app.use(logins);

const own = {
  userOf: (req) => req.session?.userId,
  async logIn(req, id) {
    // With the package, it is as careless as many applications are, and keeps a guest session's ID.
    if (!logins || req.session.userId) await call(req.session, 'regenerate');
    req.session.userId = id;
    if (!logins) await save(req);
  },
  logInByPassword: (req, _res, id) => own.logIn(req, id),
  setUser: (req, userId) => Object.assign(req.session, { userId }),
  logInByToken: async (req, id) => Object.assign(req, { user: { id } }),
  logOut: (req) => call(req.session, 'destroy'),
};

function withPassport() {
  const passport = require('passport');
  passport.use(new (require('passport-local'))((id, _password, done) => done(null, { id })));
  passport.serializeUser(({ id }, done) => done(null, id));
  passport.deserializeUser((id, done) => done(null, { id }));
  app.use(passport.session());
  return {
    userOf: (req) => req.user?.id,
    logIn: (req, id) => call(req, 'login', { id }),
    logInByPassword(req, res, username) {
      req.body = { username, password: req.query.password };
      return promisify(passport.authenticate('local'))(req, res);
    },
    setUser: (req, user) => Object.assign(req.session, { passport: { user } }),
    logInByToken: (req, id) => call(req, 'login', { id }, { session: false }),
    logOut: (req) => call(req, 'logout'),
  };
}

const auth = AUTHENTICATION === 'passport' ? withPassport() : own;

/** Without it, Express saves after the response, which then cannot report a failure. */
const save = (req) => call(req.session.touch(), 'save');

function userOf(req) {
  if (!auth.userOf(req)) throw Object.assign(new Error('log in first'), { status: 401 });
  return auth.userOf(req);
}

/** The manual's line for a login that has checked its user's credentials. */
const startAuthenticated = (req) => logins && promisify(authenticated)(req, req.res);
const listed = (devices) => devices.map((one) => ({ ...one, createdMs: +one.createdAt, lastUsedMs: +one.lastUsedAt }));
const endAll = (reason) => (_req, id) => logins.endAll(lastingId(id), { reason });

const routes = {
  ''(req) {
    const { cart, message } = req.session;
    delete req.session.message;
    return { user: auth.userOf(req) ?? null, cart, message, values: [cart] };
  },
  register: (_req, id) => ({ id }),
  async login(req, id, res) {
    await auth.logInByPassword(req, res, id);
    if (req.query.remember) req.session.cookie.maxAge = REMEMBER_MS;
    await startAuthenticated(req);
  },
  async sso(req, id) {
    await auth.logIn(req, id);
    await startAuthenticated(req);
  },
  machine(req, id) {
    req.logins.markAsMachine();
    return auth.logIn(req, id);
  },
  async streamed(req, id, res) {
    await auth.logIn(req, id);
    res.type('json').write('{');
    await new Promise(setImmediate);
    res.end('}');
  },
  async relogin(req) {
    const id = userOf(req);
    await auth.logOut(req);
    if (!req.session) req.sessionStore.generate(req);
    await auth.logIn(req, id);
  },
  async logout(req, message) {
    if (!message) return auth.logOut(req);
    await call(req.session, 'regenerate');
    req.session.message = message;
  },
  async keep(req, cart) {
    req.session.cart = cart;
    await save(req);
    await recipe.onChange?.();
  },
  async renew(req) {
    const [id, { cart }] = [userOf(req), req.session];
    await call(req.session, 'regenerate');
    auth.setUser(req, id).cart = cart;
  },
  again: (req) => auth.logIn(req, userOf(req)),
  async start(req, id) {
    auth.setUser(req, id);
    await req.logins.start();
  },
  'first-factor': (req, id) => void Object.assign(req.session, { pending: id }),
  'second-factor': (req) => auth.logIn(req, req.session.pending),
  async password(req) {
    req.logins.confirm();
    await req.logins.endOthers({ reason: 'password-change' });
  },
  async impersonate(req, id) {
    const administrator = userOf(req);
    await auth.logIn(req, id);
    req.session.administrator = administrator;
  },
  async return(req) {
    // A hand-written way back often keeps the session's ID.
    if (auth === own) own.setUser(req, req.session.administrator);
    else await auth.logIn(req, req.session.administrator);
  },
  async token(req) {
    await auth.logInByToken(req, req.get('authorization').split(' ')[1]);
    return { user: req.user.id };
  },
  'odd-user': (req) => auth.logIn(req, { id: 1 }),
  list: async (req) => listed(await req.logins.devices()),
  'list-of': async (_req, id) => listed(await logins.devicesOf(lastingId(id))),
  end: (req, id) => req.logins.end(id),
  others: (req) => req.logins.endOthers(),
  'end-all': endAll(),
  reset: endAll('password-change'),
  remove: endAll('account-deleted'),
  inspect: async (_req, id) => ({ isFound: Boolean(await recipe.store.get(id)) }),
  destroy: (_req, id) => recipe.store.destroy(id),
  age(req) {
    req.session[`holdfast:${PREFIX}`].authenticatedMs -= 660_000;
  },
  confirm: (req) => req.logins.confirm(),
};

if (logins) app.use((await import(resolve('devices.mjs'))).devices);
if (addOns) app.use(addOns.loginRoutes(require, auth.logIn));
if (addOns) app.use('/staff', addOns.staffRoutes(require, recipe.store, logins, auth));
app.use(async (req, res, next) => {
  const [, route, argument] = req.path.split('/');
  if (!Object.hasOwn(routes, route)) return next();
  try {
    if (req.query.gate) await fetch(req.query.gate);
    const reply = await routes[route](req, argument, res);
    if (route !== 'streamed') res.json(reply ?? {});
  } catch (error) {
    next(error);
  }
});
app.use((error, req, res, _next) => {
  if (!res.headersSent) res.status(error.status ?? 503).json({ user: auth.userOf(req) ?? null, error: String(error) });
});
const server = app.listen(Number(PORT), '127.0.0.1');

const userIn = (session) => session?.passport?.user ?? session?.userId ?? null;
if (addOns) addOns.serveSocketIo(require, server, sessions, userIn);
server.on('upgrade', (req, socket, head) => {
  if (req.url !== '/outside') return;
  sessions(req, {}, () =>
    new (require('ws').WebSocketServer)({ noServer: true }).handleUpgrade(req, socket, head, (opened) => {
      opened.send(JSON.stringify({ user: userIn(req.session) }));
      opened.close();
    }),
  );
});
