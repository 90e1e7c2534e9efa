// Builds what one package gives to its users: the command, programs and types, with the inner packages in them.
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './clone.mjs';
import { bundleCommand } from './command.mjs';
import { buildDeclarations } from './declarations.mjs';
import { bundleLibrary } from './library.mjs';
import { licensesOf } from './licenses.mjs';
import { entriesOf } from './manifest.mjs';
import { copyBuilds, copyKoffi, levelBuilds } from './native.mjs';

/**
 * @param {string} folder the root, or a folder in `packages`
 * @param {string} directory gets `command`, `cjs`, `esm` and `module`, and loses what was there of them
 */
export async function buildPackage(folder, directory) {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const sources = Object.entries(entriesOf(manifest)).map(([name, source]) => [name, join(folder, source)]);
  const entries = Object.fromEntries(sources);
  for (const name of ['command', 'cjs', 'esm', 'module', 'prebuilds'])
    rmSync(join(directory, name), { recursive: true, force: true });

  const inputs = [];
  if (manifest.bin !== undefined) {
    const command = await bundleCommand(join(directory, 'command'), { plugins: [levelBuilds] });
    write(command.outputFiles.map(({ path, contents }) => [path, contents]));
    const start = join(directory, 'command', 'holdfast.js');
    write([[start, "#!/usr/bin/env node\nimport './main.js';\n"]]);
    chmodSync(start, 0o755);
    inputs.push(...command.inputs);
  }
  if (sources.length > 0) {
    const library = await bundleLibrary(entries, Object.keys(manifest.peerDependencies ?? {}), directory);
    write(library.files);
    await buildDeclarations(root, entries, directory);
    inputs.push(...library.inputs);
  }
  if (inputs.some((input) => input.includes('classic-level'))) inputs.push(...copyBuilds(directory));
  if (inputs.some((input) => input.endsWith('src/koffi.ts'))) inputs.push(...copyKoffi(directory));
  write([[join(directory, 'THIRD-PARTY-LICENSES.txt'), licensesOf(inputs)]]);
}

function write(files) {
  for (const [path, contents] of files) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, contents);
  }
}
