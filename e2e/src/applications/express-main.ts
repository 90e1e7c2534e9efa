// Serves Express with the store of the recipe in the working directory, and a counter on the same Redis client.
import { resolve } from 'node:path';
import express from 'express';
import { serveExpress } from './express.ts';

const { PORT, LIFETIME_S } = process.env;
const { client, store, onChange } = await import(resolve('recipe.mjs'));
express()
  .get('/count/:name', (req, res, next) => client.incr(req.params.name).then((value: number) => res.json(value), next))
  .use(serveExpress(store, Number(LIFETIME_S) * 1_000, onChange))
  .listen(Number(PORT), '127.0.0.1');
