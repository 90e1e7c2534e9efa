/** Clocks that go two days back and are corrected. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { holdfast } from '../cluster-process.ts';
import { type Case, type Deployment, SESSIONS } from './deployment.ts';

const DAY_MS = 86_400_000;

type Scenario = Pick<Case, 'name' | 'release' | 'run'>;

async function correctWhileStopped(deployment: Deployment): Promise<void> {
  await deployment.restart(0);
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
  assert.match(await restore('--resume-ttls', '--keep-logins'), /tokens that have expired must be created again/);
  await deployment.createToken();
  await deployment.expect(SESSIONS, 'active');
}

function scenarios(size: number): Scenario[] {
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
  const cases: Scenario[] = Object.entries(steps).flatMap(([back, step]) =>
    Object.entries(corrections).map(([corrected, correct]) => ({
      name: `back ${back}, corrected ${corrected}`,
      run: (deployment) => step(deployment).then(() => correct(deployment)),
    })),
  );
  cases.push({
    name: 'control: a start two days ahead, then a restore',
    run: (deployment) => restoreLostSessions(deployment, size === 1),
  });
  return cases;
}

/** Release 0.4.0 is the last that does not record when clocks step back. */
function upgradeScenarios(): Scenario[] {
  return [
    {
      name: 'back under 0.4.0, corrected before the upgrade',
      release: '0.4.0',
      run: (deployment) => deployment.step(-2 * DAY_MS).then(() => correctWhileStopped(deployment)),
    },
    {
      name: 'back under 0.4.0, corrected after the upgrade',
      release: '0.4.0',
      async run(deployment) {
        await deployment.step(-2 * DAY_MS);
        await deployment.restart(-2 * DAY_MS);
        await correctWhileStopped(deployment);
      },
    },
  ];
}

export function stepsBack(): Case[] {
  return [1, 3].flatMap((size) =>
    [...scenarios(size), ...upgradeScenarios()].map((each) => ({
      ...each,
      name: `${size === 1 ? 'one node' : 'three nodes'}, ${each.name}`,
      errorsMs: Array<number>(size).fill(0),
      ttlMs: DAY_MS,
    })),
  );
}
