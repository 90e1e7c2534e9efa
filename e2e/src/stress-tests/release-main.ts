// npm run prove -- --release [--previous DIR] [--runtime NODE] [--suites DIR] [--lab LAB] [--only NAME,...]
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hasHistory, previousCommit } from '../../../packages/sessions/test/previous-release.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { cache, packagesOf, recipeNeeds } from '../applications/install.ts';
import { fsyncError, fullDisk } from '../faults/disk-faults.ts';
import { rclone } from '../lost-site/backup-host.ts';
import { canCutPower } from '../mounts.ts';
import { suites } from '../redis-suites/suites.ts';
import { catalog } from './catalog.ts';
import { packagingTools, requirePackages } from './debian-packages.ts';
import { chosen, integerOptions } from './options.ts';
import { print, seconds } from './output.ts';
import { releaseSteps } from './release-steps.ts';
import { runSequence, runStep } from './sequence.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
/** With these, the stress tests install the applications' libraries themselves. */
const basePrograms = ['apt-get', 'git', 'micromamba', 'npm', 'taskset', 'unshare'];
const testPrograms = ['cc', 'ip', 'mkfs.ext4', 'nft', 'openssl', 'strace', 'systemd-socket-activate', rclone];

const options = integerOptions({}, ['previous', 'runtime', 'suites', 'lab', 'only']);
const absolute = (path: string): string => resolve(process.env.INIT_CWD ?? '.', path);
const previous = options.previous === undefined ? undefined : absolute(options.previous);
const runtime = absolute(options.runtime ?? process.execPath);
const checkouts = absolute(options.suites ?? join(cache, '../suites'));
const lab = absolute(options.lab ?? '/var/tmp/lab');
const names = new Set(chosen('only', options.only, catalog).map(([name]) => name));
/** The part of the lab that each container test needs. */
const labMachines: Readonly<Record<string, string>> = { compose: 'docker', kubernetes: 'kubernetes' };

async function problemsOfMachine(): Promise<string[]> {
  const isAbsent = (program: string): boolean => spawnSync(program, ['--version']).error !== undefined;
  const problems = [
    ...basePrograms.filter(isAbsent).map((program) => `${program} is not on the PATH`),
    ...testPrograms.filter(isAbsent).map((program) => `${program} is missing: run .ci/install-programs`),
  ];
  if (process.getuid?.() !== 0) problems.push('the tests create namespaces and mounts: run them as root');
  if (problems.length > 0) return problems;
  const hasNamespaces = spawnSync('unshare', ['--net', '--mount', 'nft', 'list', 'ruleset']).status === 0;
  const lacking = [
    hasNamespaces ? undefined : 'network namespaces with nftables',
    (await canCutPower()) ? undefined : 'ext4 on a loop device',
    // `faults` would pass without these two.
    await fsyncError.missing?.(),
    await fullDisk.missing?.(),
  ];
  return lacking.filter(Boolean).map((what) => `this machine lacks ${what}: a container must be privileged`);
}

async function problemsOfOptions(): Promise<string[]> {
  const problems: string[] = [];
  if (previous === undefined && !hasHistory())
    problems.push(`this clone lacks commit ${previousCommit}: run git fetch --unshallow, or specify --previous DIR`);
  if (previous !== undefined && !existsSync(join(previous, 'packages/cli/dist')))
    problems.push(`${previous} is not a built clone: build it, or omit --previous`);
  const absent = suites.filter(({ name, program }) => !existsSync(join(checkouts, name, program)));
  if (names.has('redis-suites') && absent.length > 0)
    problems.push(`${checkouts} lacks ${absent.map(({ name }) => name).join(', ')}: see docs/internals/testing.md`);
  if (Object.keys(labMachines).some((name) => names.has(name)) && !existsSync(join(lab, 'id')))
    problems.push(`${lab} is not a lab: see docs/internals/container-tests.md`);
  const { inspectRuntime } = await import(join(root, 'scripts/linux/runtime.mjs'));
  try {
    print(`The tests run on Node.js ${process.versions.node}, and the package on ${inspectRuntime(runtime).version}.`);
  } catch (error) {
    problems.push(`${(error as Error).message}: specify an official binary of Node.js with --runtime`);
  }
  return problems;
}

function buildPrevious(directory: string): string {
  const startMs = performance.now();
  const script = `git archive ${previousCommit} | tar -x -C "$0"`;
  execFileSync('bash', ['-o', 'pipefail', '-c', script, directory], { cwd: root, stdio: 'inherit' });
  execFileSync(process.execPath, ['scripts/setup.mjs'], { cwd: directory, stdio: 'inherit' });
  print(`built the previous release in ${seconds(performance.now() - startMs)}`);
  return directory;
}

/** The lab runs only during its own tests, because it would slow down the others. */
function runWithLab(words: readonly string[]): number {
  const machine = labMachines[words[0] ?? ''];
  if (machine === undefined) return runStep(words);
  // A lab that has run before links to the script that made it.
  const control = existsSync(join(lab, 'control')) ? join(lab, 'control') : join(root, 'e2e/lab/namespaces.sh');
  const tell = (command: string): number => spawnSync(control, [lab, command], { stdio: 'inherit' }).status ?? 1;
  const code = tell(machine) || runStep(words);
  tell('down');
  return code;
}

const problems = [...(await problemsOfMachine()), ...(await problemsOfOptions())];
for (const problem of problems) console.error(`error: ${problem}`);
if (problems.length > 0) process.exit(2);
requirePackages([...packagingTools, ...packagesOf(['hosts', ...recipeNeeds])]);

// An inherited value would turn off the criteria of speed.
delete process.env.HOLDFAST_TEST_SMOKE;
execFileSync('git', ['describe', '--always', '--dirty'], { cwd: root, stdio: 'inherit' });
await using scratch = await temporaryDirectory();
const steps = releaseSteps({ previous: previous ?? scratch.path, runtime, suites: checkouts, lab }).filter(
  ([name = '']) => names.has(name),
);
if (steps.some((words) => words.includes(scratch.path))) buildPrevious(scratch.path);
process.exitCode = runSequence(steps, runWithLab);
