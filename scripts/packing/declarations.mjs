// Makes the types of the programs in `library.mjs`: what an application may use, and nothing of the packages within.
import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { rollup } from 'rollup';
import { dts } from 'rollup-plugin-dts';

/**
 * @param {string} root of the clone, which is built
 * @param {Record<string, string>} entries names of modules and their source files
 * @param {string} directory has `cjs` and `esm`: each gets all types, since TypeScript reads them as it reads the program
 */
export async function buildDeclarations(root, entries, directory) {
  const inner = {
    name: 'packages-of-the-clone',
    resolveId: (id) => (id.startsWith('@holdfast/') ? declarationsOf(root, id) : null),
  };
  const bundle = await rollup({
    input: Object.fromEntries(Object.entries(entries).map(([name, source]) => [name, compiled(source)])),
    plugins: [inner, dts({ compilerOptions: { customConditions: [], allowImportingTsExtensions: true } })],
    external: (id) => !isAbsolute(id) && !/^\.|^@holdfast\//.test(id),
    onwarn(warning) {
      // Types that are used and have no name of their own in the entry: they are found in the shared part.
      if (!warning.message.includes('no public re-export')) throw new Error(warning.message);
    },
  });
  for (const format of ['cjs', 'esm']) {
    await bundle.write({
      dir: join(directory, format),
      // The types name those of Node.js, which a project from `tsc --init` does not load by itself.
      banner: '/// <reference types="node" />',
      entryFileNames: '[name].d.ts',
      chunkFileNames: ({ name }) => `shared/${name.replace(/\.d$/, '')}.d.ts`,
    });
  }
  await bundle.close();
}

/** Where `tsc` puts the declarations of a source file. */
function compiled(source) {
  return source.replace(/^(.*[\\/])src(?=[\\/])/, '$1dist').replace(/\.ts$/, '.d.ts');
}

/** @param {string} id such as `@holdfast/storage/key-file` */
function declarationsOf(root, id) {
  const [, name, ...path] = id.split('/');
  const directory = ['packages/adapters', 'packages'].map((folder) => join(root, folder, name)).find(existsSync);
  const { exports } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  return join(directory, exports[['.', ...path].join('/')].types);
}
