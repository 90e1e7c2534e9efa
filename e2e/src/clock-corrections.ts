// npm run prove -- clock-corrections DIR [PATTERN]: real nodes whose clocks go two days back and are corrected.
// DIR is a built clone of release 0.4.0. PATTERN selects cases by their names.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { until } from '../../test-kit/src/waiting.ts';
import { Deployment, SESSIONS } from './clock-deployment.ts';
import { ClusterProcess, command, holdfast } from './cluster-process.ts';
import { released } from './upgrade/release.ts';

const DAY_MS = 86_400_000;

interface Case {
  readonly name: string;
  /** The executable of each node at the first start. */
  readonly first: readonly string[];
  readonly run: (deployment: Deployment) => Promise<void>;
}

async function correctWhileStopped(deployment: Deployment, executables?: string[], flags?: string[]): Promise<void> {
  await deployment.restart(0, executables, flags);
  await deployment.expect(SESSIONS, 'active');
  assert.match(deployment.log, /of the apparent downtime counts as the correction/);
  await deployment.followed();
}

/** @param isCorrected whether the operator corrects the clocks before the restore */
async function restoreLostSessions(deployment: Deployment, isCorrected: boolean): Promise<void> {
  const { cluster } = deployment;
  const backup = join(cluster.directory, 'backup');
  const restore = async (...flags: string[]): Promise<string> => {
    const args = ['restore', backup, '--merge', ...flags, '--node', cluster.addresses.join(), '--timeout', '2m'];
    const { code, stdout, stderr } = await holdfast(args);
    assert.equal(code, 0, stderr);
    return stderr + stdout;
  };
  await cluster.run('backup', 'create', backup);
  await deployment.restart(2 * DAY_MS);
  await deployment.expect(0, 'expired');
  if (isCorrected) await deployment.step(0);
  await restore();
  await deployment.expect(0, 'expired');
  assert.match(
    await restore('--resume-ttls'),
    /logouts may be undone.*tokens that have expired must be created again/s,
  );
  await deployment.createToken();
  await deployment.expect(SESSIONS, 'active');
}

function casesOf(size: number): Case[] {
  const current = Array<string>(size).fill(command);
  const old = Array<string>(size).fill(released);
  const hold = ['--hold-upgrade'];
  const steps: Record<string, (deployment: Deployment) => Promise<void>> = {
    'while running': (deployment) => deployment.step(-2 * DAY_MS),
    'at a restart': (deployment) => deployment.restart(-2 * DAY_MS).then(() => deployment.followed()),
  };
  const corrections: typeof steps = {
    'while stopped': correctWhileStopped,
    async 'while running'(deployment) {
      await deployment.step(0);
      await deployment.expect(SESSIONS, 'active');
      await deployment.restart(0);
      await deployment.expect(SESSIONS, 'active');
    },
  };
  const cases: Case[] = Object.entries(steps).flatMap(([back, step]) =>
    Object.entries(corrections).map(([corrected, correct]) => ({
      name: `back ${back}, corrected ${corrected}`,
      first: current,
      run: (deployment) => step(deployment).then(() => correct(deployment)),
    })),
  );
  cases.push(
    {
      name: 'back under 0.4.0, corrected before the upgrade',
      first: old,
      run: (deployment) => deployment.step(-2 * DAY_MS).then(() => correctWhileStopped(deployment)),
    },
    {
      name: 'back under 0.4.0, corrected after the upgrade',
      first: old,
      async run(deployment) {
        await deployment.step(-2 * DAY_MS);
        await deployment.restart(-2 * DAY_MS);
        await correctWhileStopped(deployment);
      },
    },
    {
      name: 'back during a held upgrade, corrected over several starts, then two days of downtime',
      first: old,
      async run(deployment) {
        await deployment.restart(0, current, hold);
        await deployment.step(-2 * DAY_MS);
        await deployment.restart(-2 * DAY_MS, current, hold);
        await deployment.restart(-DAY_MS, current, hold);
        await correctWhileStopped(deployment, current, hold);
        await deployment.restart(2 * DAY_MS, current, hold);
        await deployment.expect(0, 'expired');
      },
    },
    {
      name: 'control: two days of downtime with right clocks',
      first: current,
      async run(deployment) {
        // Stopped nodes cannot tell two days from clocks that are moved by two days.
        await deployment.restart(2 * DAY_MS);
        await deployment.expect(0, 'expired');
        await until('the start is logged', async () =>
          /counts 2d as downtime, which ends 100 of 100/.test(deployment.log),
        );
      },
    },
    {
      name: 'control: a start two days ahead, then a restore',
      first: current,
      run: (deployment) => restoreLostSessions(deployment, size === 1),
    },
  );
  return cases.map((each) => ({ ...each, name: `${size === 1 ? 'one node' : 'three nodes'}, ${each.name}` }));
}

const pattern = new RegExp(process.argv[3] ?? '');
const selected = [1, 3].flatMap(casesOf).filter(({ name }) => pattern.test(name));
assert.ok(selected.length > 0, `no case matches ${pattern}`);
for (const { name, first, run } of selected) {
  console.log(name);
  await using cluster = await ClusterProcess.start(0);
  const deployment = new Deployment(cluster, DAY_MS);
  await deployment.create(first);
  await run(deployment);
}
console.log('holds');
