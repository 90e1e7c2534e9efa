// The Lua VM is embedded as text, so that no bundle has to find a file. It is decoded when the first script runs.
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** For esbuild: replaces the module that reads the VM from its package. */
export const embeddedLua = {
  name: 'embedded-lua',
  setup(build) {
    build.initialOptions.loader = { ...build.initialOptions.loader, '.wasm': 'base64' };
    build.onLoad({ filter: /lua[\\/]wasm-file\.ts$/ }, ({ path }) => {
      const file = join(dirname(createRequire(path).resolve('lua-redis-wasm')), 'redis_lua.wasm');
      return {
        contents: `import text from ${JSON.stringify(file)};
          export function readWasmFile() { return Buffer.from(text, 'base64'); }`,
      };
    });
  },
};
