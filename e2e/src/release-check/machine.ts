/** What the steps need from this machine. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hasHistory, previousCommit } from '../../../packages/sessions/test/previous-release.ts';
import { builtRelease } from '../built-release.ts';
import { fsyncError, fullDisk } from '../faults/disk-faults.ts';
import { rclone } from '../lost-site/backup-host.ts';
import { canCutPower } from '../mounts.ts';
import { suites } from '../redis-suites/suites.ts';
import { cache, type Machine, type PathOf } from './check.ts';
import type { Step } from './step.ts';

export const root: string = fileURLToPath(new URL('../../..', import.meta.url));
/** With these, the stress tests install the applications' libraries themselves. */
const basePrograms = ['apt-get', 'git', 'micromamba', 'npm', 'ps', 'taskset', 'unshare'];
const testPrograms = ['cc', 'ip', 'mkfs.ext4', 'nft', 'openssl', 'strace', 'systemd-socket-activate', rclone];
/** Two of these must not write to the cache at the same time. */
const installers = ['e2e/src/applications/install.ts', 'e2e/src/built-release.ts'];

/** Without these, some tests would leave out a part and pass. */
export async function problemsOfMachine(): Promise<string[]> {
  const isAbsent = (program: string): boolean => spawnSync(program, ['--version']).error !== undefined;
  const problems = [
    ...basePrograms.filter(isAbsent).map((program) => `${program} is not on the PATH`),
    ...testPrograms.filter(isAbsent).map((program) => `${program} is missing: run .ci/install-programs`),
  ];
  if (process.getuid?.() !== 0) problems.push('the tests create namespaces and mounts: run them as root');
  if (problems.length > 0) return problems;
  if (!hasHistory()) return [`this clone lacks commit ${previousCommit}: run git fetch --unshallow`];
  const hasNamespaces = spawnSync('unshare', ['--net', '--mount', 'nft', 'list', 'ruleset']).status === 0;
  const lacking = [
    hasNamespaces ? undefined : 'network namespaces with nftables',
    (await canCutPower()) ? undefined : 'ext4 on a loop device',
    await fsyncError.missing?.(),
    await fullDisk.missing?.(),
  ];
  return lacking.filter(Boolean).map((what) => `this machine lacks ${what}: a container must be privileged`);
}

async function lackOfRuntime(runtime: string): Promise<string | undefined> {
  const { inspectRuntime } = await import(join(root, 'scripts/linux/runtime.mjs'));
  const major = Number.parseInt(process.versions.node, 10);
  const advice = `specify an official binary of Node.js ${major} with --runtime`;
  try {
    const { version } = inspectRuntime(runtime);
    return Number.parseInt(version, 10) === major ? undefined : `${runtime} is Node.js ${version}: ${advice}`;
  } catch (error) {
    return `${(error as Error).message}: ${advice}`;
  }
}

/** The variables of the steps' commands. A step is skipped if one that it uses names nothing usable. */
export async function machineFor(open: readonly Step[], pathOf: PathOf): Promise<Machine> {
  const uses = ({ command }: Step, variable: string): boolean => command.includes(`"$${variable}"`);
  const lab = pathOf('lab') ?? '/var/tmp/lab';
  const variables = {
    ETCD_RAFT_TESTDATA: process.env.ETCD_RAFT_TESTDATA ?? join(cache, 'etcd-transcripts'),
    LAB: lab,
    // A lab that has run before links to the script that made it.
    LAB_CONTROL: existsSync(join(lab, 'control')) ? join(lab, 'control') : join(root, 'e2e/lab/namespaces.sh'),
    PREVIOUS: open.some((step) => uses(step, 'PREVIOUS')) ? await builtRelease() : '',
    RUNTIME: pathOf('runtime') ?? process.execPath,
    SUITES: pathOf('suites') ?? join(cache, 'suites'),
  };
  const { ETCD_RAFT_TESTDATA: transcripts, RUNTIME, SUITES } = variables;
  const absent = suites.filter(({ name, program }) => !existsSync(join(SUITES, name, program))).map(({ name }) => name);
  const lacks = Object.entries({
    ETCD_RAFT_TESTDATA: existsSync(transcripts) ? undefined : `run .ci/etcd-transcripts ${transcripts}`,
    LAB: existsSync(join(lab, 'id')) ? undefined : `${lab} is not a lab: see docs/internals/container-tests.md`,
    RUNTIME: await lackOfRuntime(RUNTIME),
    SUITES: absent.length === 0 ? undefined : `${SUITES} lacks ${absent.join(', ')}: see docs/internals/testing.md`,
  });
  return {
    variables,
    installs: ({ inputs }) => installers.some((path) => inputs.has(path)),
    lackOf: (step) => lacks.find(([variable, lack]) => lack !== undefined && uses(step, variable))?.[1],
  };
}
