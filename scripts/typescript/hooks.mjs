// Removes types and lowers `using`, and changes nothing else. General loaders also name every closure and convert
// dependencies to CommonJS, which costs the tests half as much CPU time again.
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

const cache = fileURLToPath(new URL('../../node_modules/.cache/typescript/', import.meta.url));
mkdirSync(cache, { recursive: true });

const { version } = createRequire(import.meta.url)('esbuild/package.json');
const options = {
  loader: 'ts',
  target: 'node20.19',
  sourcemap: 'inline',
  sourcesContent: process.env.NODE_V8_COVERAGE !== undefined,
  tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
};

/** @type {import('node:module').LoadHook} */
export async function load(url, context, nextLoad) {
  if (!/\.m?ts$/.test(new URL(url).pathname)) return nextLoad(url, context);
  const { source } = await nextLoad(url, { ...context, format: 'module' });
  return { format: 'module', source: await compile(source, { ...options, sourcefile: fileURLToPath(url) }) };
}

async function compile(source, settings) {
  const path =
    cache +
    createHash('sha256')
      .update(JSON.stringify([version, settings]))
      .update(source)
      .digest('hex');
  if (existsSync(path)) return readFileSync(path, 'utf8');
  const { transform } = await import('esbuild');
  const { code } = await transform(source, settings);
  // Other processes may read or write the same entry.
  const temporary = cache + randomUUID();
  writeFileSync(temporary, code);
  renameSync(temporary, path);
  return code;
}
