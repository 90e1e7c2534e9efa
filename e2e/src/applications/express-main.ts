// Serves Express with the store of the recipe in the working directory.
import { createServer } from 'node:http';
import { resolve } from 'node:path';
import { serveExpress } from './express.ts';

const { PORT, LIFETIME_S } = process.env;
const { store, onChange } = await import(resolve('recipe.mjs'));
createServer(serveExpress(store, Number(LIFETIME_S) * 1_000, onChange)).listen(Number(PORT), '127.0.0.1');
