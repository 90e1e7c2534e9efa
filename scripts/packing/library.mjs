// Builds the libraries that applications load, in three folders:
//   cjs      CommonJS, for `require` in Node.js and Jest
//   esm      wrappers that re-export `cjs`, for `import` in Node.js
//   module   real ES modules, which bundlers take for both `import` and `require`
// Either way, an application that both imports and requires gets one copy, so `instanceof` holds.
import { isBuiltin } from 'node:module';
import { join, relative, resolve, sep } from 'node:path';
import { build, transform } from 'esbuild';
import { embeddedLua } from './lua.mjs';
import { levelBuilds } from './native.mjs';

const settings = {
  platform: 'node',
  target: 'node20.19',
  // Lines stay as they are: Node.js prints the one in which an error was thrown.
  minifySyntax: true,
  legalComments: 'none',
  logLevel: 'warning',
};

/** Turns the `require` of a built-in module in a CommonJS dependency into an import, because ES modules have no `require`. */
const importedBuiltins = {
  name: 'imported-builtins',
  setup(build) {
    build.onResolve({ filter: /^[\w:/]+$/ }, ({ path, kind }) =>
      kind === 'require-call' && isBuiltin(path) ? { path, namespace: 'builtin' } : undefined,
    );
    build.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `import builtin from '${path}'; module.exports = builtin;`,
    }));
  },
};

/** A bundler may convert the ES modules to CommonJS, where `import.meta` is empty. */
const DIRECTORY_IN_ANY_FORMAT = '(typeof __dirname == "string" ? __dirname : import.meta.dirname)';

/**
 * @param {Record<string, string>} entries names of modules and their source files
 * @param {readonly string[]} external packages that the application brings
 * @param {string} directory gets `cjs`, `esm` and `module`
 * @returns {Promise<{ files: Map<string, string>, inputs: string[] }>} the files to write, and what went into them
 */
export async function bundleLibrary(entries, external, directory) {
  const cjs = join(directory, 'cjs');
  const esm = join(directory, 'esm');
  const forBundlers = join(directory, 'module');
  const { outputFiles, metafile } = await build({
    ...settings,
    entryPoints: entries,
    outdir: cjs,
    write: false,
    bundle: true,
    // Only ES modules can share parts: they become CommonJS one by one afterwards.
    format: 'esm',
    splitting: true,
    chunkNames: 'shared/[name]-[hash]',
    conditions: ['@holdfast/source'],
    external,
    plugins: [embeddedLua, levelBuilds, importedBuiltins],
    inject: [join(import.meta.dirname, 'node-globals.mjs')],
    metafile: true,
  });
  const files = new Map();
  for (const { path, text } of outputFiles) {
    const { code } = await transform(text, {
      ...settings,
      format: 'cjs',
      define: { 'import.meta.dirname': '__dirname' },
    });
    files.set(path, requireParts(code));
    files.set(join(forBundlers, relative(cjs, path)), text.replaceAll('import.meta.dirname', DIRECTORY_IN_ANY_FORMAT));
  }
  for (const [path, { exports }] of Object.entries(metafile.outputs)) {
    const name = relative(cjs, resolve(path));
    if (!name.includes(sep)) files.set(join(esm, name), reexport(`../cjs/${name}`, exports));
  }
  files.set(join(cjs, 'package.json'), '{ "type": "commonjs" }\n');
  files.set(join(esm, 'package.json'), '{ "type": "module" }\n');
  return { files, inputs: Object.keys(metafile.inputs) };
}

/** Parts that are loaded when they are needed: Jest and bundlers follow `require`, not `import()` in CommonJS. */
function requireParts(code) {
  return code.replaceAll(/\bimport\(("\.[^"]+")\)/g, 'Promise.resolve().then(() => require($1))');
}

function reexport(program, exports) {
  const named = exports.filter((name) => name !== 'default');
  const lines = named.length > 0 ? [`export { ${named.join(', ')} } from '${program}';`] : [];
  if (exports.includes('default')) {
    // Node.js imports the whole of `module.exports`. A bundler that ignores the `module` condition may unwrap it.
    lines.push(`import program from '${program}';`, 'export default program.__esModule ? program.default : program;');
  }
  return `${lines.join('\n')}\n`;
}
