// Makes the programs that applications load: one in CommonJS, which `require`, Jest and bundlers take, and ES modules
// that name what it exports. So an application that uses both has one copy, and `instanceof` holds.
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

/**
 * @param {Record<string, string>} entries names of modules and their source files
 * @param {readonly string[]} external packages that the application brings
 * @param {string} directory gets `cjs` and `esm`
 * @returns {Promise<{ files: Map<string, string>, inputs: string[] }>} the files to write, and what went into them
 */
export async function bundleLibrary(entries, external, directory) {
  const cjs = join(directory, 'cjs');
  const esm = join(directory, 'esm');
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
    external: [...external, 'msgpackr-extract'],
    plugins: [embeddedLua, levelBuilds],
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
  if (exports.includes('default')) lines.push(`import program from '${program}';`, 'export default program.default;');
  return `${lines.join('\n')}\n`;
}
