import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { hasHistory } from '../../packages/sessions/test/previous-release.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { Tree } from '../src/release-check/inputs.ts';
import { machineFor, root } from '../src/release-check/machine.ts';
import { catalog } from '../src/stress-tests/catalog.ts';
import { EXIT_SKIPPED } from '../src/stress-tests/criteria.ts';
import { releaseSteps } from '../src/stress-tests/release-steps.ts';
import { runSequence } from '../src/stress-tests/sequence.ts';

const main = fileURLToPath(new URL('../src/prove.ts', import.meta.url));
const prove = (...args: string[]) =>
  spawnSync(process.execPath, [...process.execArgv, main, ...args], {
    encoding: 'utf8',
  });
const stepOf = (first: string) => releaseSteps.find(({ name }) => name.split(' ')[0] === first) ?? assert.fail(first);

describe('npm run prove', () => {
  it('refuses an unknown name, and a size that would test nothing', () => {
    for (const args of [['outage', '0'], ['outage', 'abc'], ['constructor']]) {
      const { status, stdout, stderr } = prove(...args);
      assert.deepEqual([status, stdout], [2, '']);
      assert.match(stderr, /^usage: npm run prove -- NAME/);
    }
  });

  it('lists every stress test with its duration', () => {
    const listed = prove('--list').stdout.matchAll(/^(\S+) .*\(about \d+ min\)$/gm);
    assert.deepEqual(
      [...listed].map(([, name]) => name),
      Object.keys(catalog),
    );
  });

  it('gives the weekly workflow the tests without a smoke mode too, and says which need a release', () => {
    const jobs: { name: string; releaseCommit: string }[] = JSON.parse(prove('--matrix').stdout);
    const needsRelease = new Map(jobs.map(({ name, releaseCommit }) => [name, releaseCommit !== '']));
    assert.deepEqual(
      ['failover', 'adoption', 'upgrade'].map((name) => needsRelease.get(name)),
      [false, false, true],
    );
    assert.equal(needsRelease.get('--smoke'), false);
    assert.deepEqual(
      jobs.filter(({ name }) => name === 'clocks').map(({ releaseCommit }) => releaseCommit !== ''),
      [false, true],
    );
  });

  it('prints the command for the missing Debian packages of a test, and installs nothing', async () => {
    await using scratch = await temporaryDirectory();
    const env = { PATH: scratch.path, XDG_CACHE_HOME: scratch.path };
    const { status, stderr } = spawnSync(process.execPath, [...process.execArgv, main, 'shared-url'], {
      encoding: 'utf8',
      env,
    });
    assert.equal(status, EXIT_SKIPPED, stderr);
    assert.match(stderr, /^requires .*\n +apt-get install .* ruby-sidekiq$/m);
    assert.doesNotMatch(stderr, /mediawiki|maven|bash/);
    assert.deepEqual(readdirSync(scratch.path), []);
  });

  it('runs every stress test in the release check', () => {
    const names = releaseSteps.map(({ name }) => name);
    assert.equal(new Set(names).size, names.length);
    assert.deepEqual(
      Object.keys(catalog).filter((test) => !names.some((name) => name.split(' ')[0] === test)),
      [],
    );
  });

  it('names what a step of the release check lacks, and lets the others run', async () => {
    const { lackOf } = await machineFor([], () => '/absent');
    const lack = (name: string) => lackOf(stepOf(name)) ?? 'nothing';
    assert.match(lack('debian-package'), /--runtime/);
    assert.match(lack('redis-suites'), /lacks connect-redis/);
    assert.match(lack('compose'), /not a lab/);
    assert.equal(lack('kills'), 'nothing');
  });

  it('finds the files that the steps of the release check read, and leaves out unrelated ones', function () {
    if (!hasHistory()) skip(this, 'needs the Git history');
    const tree = new Tree(root);
    const inputs = new Map(releaseSteps.map((step) => [step, tree.keyed(step).inputs]));
    const readersOf = (path: string): string =>
      ['ci', 'seeds', 'kills', 'logouts', 'promises', 'kubernetes']
        .filter((name) => inputs.get(stepOf(name))?.has(path))
        .join(' ');
    const expected = {
      'packages/raft/src/index.ts': 'ci seeds kills logouts promises kubernetes',
      'pnpm-lock.yaml': 'ci seeds kills logouts promises kubernetes',
      'packages/simulation/src/simulation.ts': 'ci seeds',
      'e2e/src/kills/runner.ts': 'ci kills',
      'e2e/src/logouts/programs/scs.go': 'ci logouts',
      'integrations/python/pyproject.toml': 'ci logouts promises',
      'docs/using/frameworks/scs.md': 'ci logouts kubernetes',
      'e2e/test/prove.test.ts': 'ci',
      'CHANGELOG.md': 'ci',
    };
    assert.deepEqual(Object.fromEntries(Object.keys(expected).map((path) => [path, readersOf(path)])), expected);
  });

  it('runs every step of a sequence, which fails if one fails or is skipped', () => {
    const verdictOf = (...codes: number[]): string => {
      const lines: string[] = [];
      const code = runSequence(
        codes.map((one) => [`${one}`]),
        ([word]) => Number(word),
        (line) => lines.push(line),
      );
      return `${code} ${lines.at(-1)}`;
    };
    assert.match(verdictOf(0, 0), /^0 holds: 2 of 2/);
    assert.match(verdictOf(1, 0), /^1 DOES NOT HOLD: 1 of 2/);
    assert.match(verdictOf(0, EXIT_SKIPPED), /^1 DOES NOT HOLD: 1 of 2/);
  });

  it('names programs that exist', () => {
    const programs = Object.values(catalog).flatMap((stressTest) =>
      'program' in stressTest ? [stressTest.program] : [],
    );
    assert.deepEqual(
      programs.filter((program) => !existsSync(new URL(`../../${program}`, import.meta.url))),
      [],
    );
  });
});
