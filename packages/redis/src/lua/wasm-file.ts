import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** The Lua VM of `lua-redis-wasm`. Bundles embed the file and replace this module (`scripts/packing/lua.mjs`). */
export function readWasmFile(): Buffer {
  return readFileSync(join(dirname(createRequire(import.meta.url).resolve('lua-redis-wasm')), 'redis_lua.wasm'));
}
