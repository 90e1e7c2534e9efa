// Builds the self-contained archive and the Debian package for the architecture of this machine.
//   node scripts/build-linux.mjs [--runtime NODE] [--license FILE] [--out DIR]
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { buildDebianPackage } from './linux/debian-package.mjs';
import { inspectRuntime, supportWarning } from './linux/runtime.mjs';
import { BuildError, requireTools, runTool } from './linux/tools.mjs';
import { root, setUp } from './packing/clone.mjs';

/** @returns {{ runtime?: string, license?: string, out?: string }} absolute paths */
function parseOptions() {
  const path = { type: 'string' };
  try {
    const { values } = parseArgs({ options: { runtime: path, license: path, out: path } });
    // npm runs scripts in the root of the clone, wherever it was called.
    const base = process.env.INIT_CWD ?? '.';
    return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, resolve(base, value)]));
  } catch (error) {
    throw new BuildError(error.message, 'usage: npm run build:linux -- [--runtime NODE] [--license FILE] [--out DIR]');
  }
}

async function main() {
  const { runtime: binary = process.execPath, license, out = join(root, 'release') } = parseOptions();
  requireTools(['ldd', 'tar', 'gzip', 'dpkg-deb', 'dpkg-shlibdeps']);
  const runtime = inspectRuntime(binary, license);
  try {
    mkdirSync(out, { recursive: true });
  } catch (error) {
    throw new BuildError(`cannot create ${out}: ${error.message}`, 'specify another directory with --out');
  }
  const warning = supportWarning(runtime.version, Date.now());
  if (warning !== undefined) console.error(`warning: ${warning}`);
  setUp();
  const { buildTree } = await import('./linux/tree.mjs');
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

  const scratch = mkdtempSync(join(tmpdir(), 'holdfast-linux-'));
  process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
  process.umask(0o022);
  const name = `holdfast-${version}-linux-${runtime.arch}`;
  const tree = join(scratch, name);
  await buildTree(tree, runtime);
  const archive = `${tree}.tar.gz`;
  runTool('tar', ['-czf', archive, '--sort=name', '--owner=0', '--group=0', '--numeric-owner', name], scratch);
  for (const file of [archive, buildDebianPackage(tree, version, scratch)]) {
    copyFileSync(file, join(out, basename(file)));
    console.log(join(out, basename(file)));
  }
}

try {
  await main();
} catch (error) {
  if (!(error instanceof BuildError)) throw error;
  console.error(`error: ${error.message}\n  ${error.hint}`);
  process.exitCode = 1;
}
