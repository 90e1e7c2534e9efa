// Express with the store of the recipe in the working directory. With `RESAVE=true`, every request saves its session.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

const require = createRequire(import.meta.url);
const recipe = await import(resolve('recipe.mjs'));
const resave = process.env.RESAVE === 'true';
const app = require('express')();
app.use(require('express-session')({ store: recipe.store, secret: 'keyboard cat', resave, saveUninitialized: false }));
app.get('/{:action}{/:word}', async (req, res) => {
  const { action, word } = req.params;
  const { userId, cart, message } = req.session;
  const call = (method) => promisify(req.session[method]).call(req.session);
  if (req.query.gate) await fetch(req.query.gate);
  if (action === 'login' || action === 'renew') {
    await call('regenerate');
    Object.assign(req.session, { userId: word ?? userId, cart });
  } else if (action === 'logout') {
    await call(word ? 'regenerate' : 'destroy');
    if (word) req.session.message = word;
  } else if (action === 'keep') req.session.cart = word;
  else if (action === 'others') await recipe.logOutOtherDevices(req);
  else delete req.session.message;
  res.json({ user: userId, cart, message });
});
app.listen(Number(process.env.PORT), '127.0.0.1');
