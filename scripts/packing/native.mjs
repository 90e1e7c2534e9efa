// LevelDB comes with the package, built for each system, as `classic-level` ships it. As a dependency it would bring an
// install script, which npm and pnpm ask their users about. The same goes for Koffi, through which a node calls glibc.
import { cpSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const packages = join(dirname(fileURLToPath(import.meta.url)), '..', '..', 'packages');
const storage = join(packages, 'storage', 'package.json');

/** Finds the builds from wherever a part of the program ends up below the folder that `copyBuilds` fills. */
const findDirectory = `
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
let directory = import.meta.dirname;
while (!existsSync(join(directory, 'prebuilds')) && directory !== dirname(directory)) directory = dirname(directory);
`;

const binding = `
import load from 'node-gyp-build';
${findDirectory}
const addon = { exports: {} };
process.dlopen(addon, load.resolve(directory));
export const binding = addon.exports;
`;

const koffi = `
${findDirectory}
export function loadKoffi() {
  const addon = { exports: {} };
  process.dlopen(addon, join(directory, 'prebuilds', 'koffi', 'linux-' + process.arch + '.node'));
  return addon.exports;
}
`;

/** For esbuild: replaces the searches for native code in `node_modules`. */
export const levelBuilds = {
  name: 'level-builds',
  setup(build) {
    build.onLoad({ filter: /packages[\\/]node[\\/]src[\\/]koffi\.ts$/ }, () => ({ contents: koffi }));
    build.onLoad({ filter: /classic-level[\\/]binding\.js$/ }, () => ({
      contents: "module.exports = require('level-builds').binding;",
    }));
    build.onResolve({ filter: /^level-builds$/ }, ({ importer }) => ({
      path: join(dirname(importer), 'level-builds.js'),
      namespace: 'level-builds',
    }));
    build.onLoad({ filter: /./, namespace: 'level-builds' }, ({ path }) => ({
      contents: binding,
      resolveDir: dirname(path),
    }));
  },
};

/** @returns a file of each other package that is compiled into the builds */
export function copyBuilds(directory) {
  const classicLevel = createRequire(storage).resolve('classic-level/package.json');
  cpSync(join(dirname(classicLevel), 'prebuilds'), join(directory, 'prebuilds'), { recursive: true });
  return [createRequire(classicLevel).resolve('napi-macros')];
}

/** @returns the files that were copied */
export function copyKoffi(directory) {
  return ['x64', 'arm64'].map((arch) => {
    const main = createRequire(join(packages, 'node', 'package.json')).resolve(`@koromix/koffi-linux-${arch}`);
    const binary = join(dirname(main), `linux_${arch}`, 'koffi.node');
    cpSync(binary, join(directory, 'prebuilds', 'koffi', `linux-${arch}.node`));
    return binary;
  });
}
