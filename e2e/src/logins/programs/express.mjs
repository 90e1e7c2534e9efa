// Express with the manual's files in the working directory, whose libraries it uses. An account's ID is its name.
// `AUTHENTICATION=passport` replaces its own login. With `RESAVE=true`, every request saves its session.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

const { AUTHENTICATION, LIFETIME_S, LOGINS_URL, PORT, PREFIX, RESAVE } = process.env;
const REMEMBER_MS = 30 * 86_400_000;
const require = createRequire(resolve('recipe.mjs'));
const { logins } = LOGINS_URL ? await import(resolve('logins.mjs')) : {};

if (process.argv[2] === 'transition') {
  await logins.beginTransition(process.argv.slice(3), REMEMBER_MS / 1_000);
  process.exit();
}

const recipe = await import(resolve('recipe.mjs'));
const call = (object, method, ...words) => promisify(object[method]).call(object, ...words);
const app = require('express')().set('trust proxy', 'loopback');
app.get('/count/:name', (req, res, next) => recipe.client.incr(req.params.name).then((count) => res.json(count), next));
app.use(
  require('express-session')({
    store: recipe.store,
    secret: 'keyboard cat',
    resave: RESAVE === 'true',
    saveUninitialized: false,
    cookie: LIFETIME_S ? { maxAge: LIFETIME_S * 1_000 } : {},
  }),
);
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
    await req.logins.endOthers();
  },
  async impersonate(req, id) {
    const administrator = userOf(req);
    await auth.logIn(req, id);
    req.session.administrator = administrator;
  },
  return: (req) => auth.logIn(req, req.session.administrator),
  async token(req) {
    await auth.logInByToken(req, req.get('authorization').split(' ')[1]);
    return { user: req.user.id };
  },
  'odd-user': (req) => auth.logIn(req, { id: 1 }),
  list: async (req) =>
    (await req.logins.devices()).map((one) => ({ ...one, createdMs: +one.createdAt, lastUsedMs: +one.lastUsedAt })),
  end: (req, id) => req.logins.end(id),
  others: (req) => (logins ? req.logins.endOthers() : recipe.logOutOtherDevices(req)),
  'end-all': (_req, id) => logins.endAll(id),
  age(req) {
    req.session[`holdfast:${PREFIX}`].authenticatedMs -= 660_000;
  },
  confirm: (req) => req.logins.confirm(),
};

if (logins) app.use((await import(resolve('devices.mjs'))).devices);
app.use(async (req, res, next) => {
  const [, route, argument] = req.path.split('/');
  if (!Object.hasOwn(routes, route)) return next();
  try {
    if (req.query.gate) await fetch(req.query.gate);
    res.json((await routes[route](req, argument, res)) ?? {});
  } catch (error) {
    next(error);
  }
});
app.use((error, req, res, _next) => {
  if (!res.headersSent) res.status(error.status ?? 503).json({ user: auth.userOf(req) ?? null, error: String(error) });
});
app.listen(Number(PORT), '127.0.0.1');
