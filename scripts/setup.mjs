// Makes a clone ready: installs what is missing and builds what is stale. Quick when nothing changed.
//   node scripts/setup.mjs [--build]     --build builds even when nothing seems to have changed
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const pnpmVersion = manifest.devEngines.packageManager.version;
const modules = join(root, 'node_modules');
const stampFile = join(modules, '.setup-stamp');

const [major, minor] = process.versions.node.split('.').map(Number);
if (major === 20 ? minor < 19 : major < 22 || (major === 22 && minor < 3)) {
  console.error(`error: Holdfast needs Node.js 20.19, or 22.3 or newer; this is ${process.versions.node}.`);
  process.exit(1);
}

/** Runs a program in the clone; ends with its exit code and output when it fails. */
function run(command, args, { quiet = false } = {}) {
  const result = spawnSync(command, args, { cwd: root, stdio: quiet ? 'pipe' : ['ignore', 'inherit', 'inherit'] });
  if (result.error) {
    console.error(`error: cannot run ${command}: ${result.error.message}`);
    process.exit(1);
  }
  if (result.status !== 0) {
    if (quiet) process.stderr.write(Buffer.concat([result.stdout, result.stderr]));
    console.error(`error: ${command} ${args.join(' ')} failed (exit ${result.status}).`);
    process.exit(result.status ?? 1);
  }
}

/** The package.json files of the workspace, as `pnpm-workspace.yaml` lists them. */
function workspaceManifests() {
  const inFolder = (folder) =>
    existsSync(join(root, folder))
      ? readdirSync(join(root, folder)).map((name) => join(folder, name, 'package.json'))
      : [];
  return [
    'package.json',
    'bench/package.json',
    'e2e/package.json',
    'test-kit/package.json',
    ...inFolder('packages'),
    ...inFolder('packages/adapters'),
    ...inFolder('examples'),
  ].filter((file) => existsSync(join(root, file)));
}

/** Changes when an install could end differently than the last one did. The native addons serve every version of Node.js. */
function installFingerprint() {
  const hash = createHash('sha256').update(process.platform).update(process.arch);
  for (const file of ['pnpm-lock.yaml', 'pnpm-workspace.yaml', ...workspaceManifests()]) {
    hash.update(file).update(readFileSync(join(root, file)));
  }
  return hash.digest('hex');
}

// `npm install` and `yarn` put the tools of the root alone there, and pnpm would ask before it takes their place.
if (['.package-lock.json', '.yarn-integrity'].some((name) => existsSync(join(modules, name)))) {
  rmSync(modules, { recursive: true });
}
const fingerprint = installFingerprint();
const installed = existsSync(stampFile) ? readFileSync(stampFile, 'utf8') : '';
if (installed !== fingerprint) {
  console.error('Installing dependencies …');
  // On Windows, npx is a batch file, which only the command interpreter can run.
  const [command, ...args] = process.platform === 'win32' ? ['cmd.exe', '/d', '/c', 'npx'] : ['npx'];
  // npm 12 blocks install scripts, and without its own, pnpm cannot start on Windows. Older releases only warn of the flag.
  const pnpm = ['--yes', '--allow-scripts=pnpm', `pnpm@${pnpmVersion}`];
  // The root cannot depend on itself, but the examples in the READMEs import it. If pnpm saw that link, it would point
  // `.bin/holdfast` at the packed command, which a clone has not built.
  const self = join(modules, 'holdfast');
  if (lstatSync(self, { throwIfNoEntry: false })) unlinkSync(self);
  run(command, [...args, ...pnpm, 'install', '--frozen-lockfile'], { quiet: true });
  symlinkSync('..', self, 'junction');
  writeFileSync(stampFile, fingerprint);
}

// `tsc -b` looks at every file itself and does nothing when all is up to date (about 0.2 s).
const tsc = join(modules, 'typescript', 'bin', 'tsc');
run(process.execPath, [tsc, '-b', ...(process.argv.includes('--build') ? ['--force'] : [])]);
run(process.execPath, [join(root, 'scripts', 'bundle.mjs')]);
