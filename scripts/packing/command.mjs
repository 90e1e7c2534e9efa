// Bundles the command line: one small file to load for `--help`, others for the parts that need the network.
// Importing libp2p unbundled costs 0.9 s, bundled 0.25 s.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, transform } from 'esbuild';
import { embeddedLua } from './lua.mjs';

const source = join(dirname(fileURLToPath(import.meta.url)), '..', '..', 'packages', 'cli', 'src');

/**
 * @param {string} outdir
 * @param {{ external?: string[], plugins?: import('esbuild').Plugin[] }} options
 * @returns the files to write below `outdir`, of which `main.js` runs the command, and what went into them
 */
export async function bundleCommand(outdir, { external = [], plugins = [] }) {
  const { outputFiles, metafile } = await build({
    entryPoints: [join(source, 'main.ts'), join(source, 'node-thread-main.ts')],
    outdir,
    write: false,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    conditions: ['@holdfast/source'],
    external,
    plugins: [embeddedLua, ...plugins],
    // CommonJS packages inside the bundle call require().
    banner: {
      js: "import { createRequire as __createRequire } from 'node:module';const require = __createRequire(import.meta.url);",
    },
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
  });
  return { outputFiles: await Promise.all(outputFiles.map(finished)), inputs: Object.keys(metafile.inputs) };
}

async function finished({ path, text }) {
  // The bundle names each source file in a comment, before what comes from it.
  const restored = text.split(/^(?=\/\/ \S+$)/m).map(withConstants);
  const options = { minifySyntax: true, minifyWhitespace: true, target: 'node20.19', logLevel: 'error' };
  // A variable that was taken for a constant must stop the build, not a node.
  const logOverride = { 'assign-to-constant': 'error' };
  const { code } = await transform(restored.join(''), { ...options, logOverride });
  return { path, contents: Buffer.from(code) };
}

/**
 * esbuild makes a `var` of every constant and class of a module, which V8 must read again at every use. That costs the
 * state machine a tenth of its time, so those of our own sources become constants again.
 */
function withConstants(part) {
  const [, file] = /^\/\/ (\S+\.ts)\n/.exec(part) ?? [];
  if (file === undefined || file.includes('node_modules')) return part;
  const declared = readFileSync(file, 'utf8').matchAll(/^(?:export )?(?:const|class) (\w+)/gm);
  const names = new Set(Array.from(declared, ([, name]) => name));
  // Names that two modules have get a number.
  const isConstant = (name) => names.has(name) || names.has(name.replace(/\d+$/, ''));
  return part.replace(/^var (\w+) =/gm, (line, name) => (isConstant(name) ? `const ${name} =` : line));
}
