import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { catalog } from '../src/stress-tests/catalog.ts';
import { EXIT_SKIPPED } from '../src/stress-tests/criteria.ts';
import { releaseSteps } from '../src/stress-tests/release-steps.ts';
import { runSequence } from '../src/stress-tests/sequence.ts';

const main = fileURLToPath(new URL('../src/prove.ts', import.meta.url));
const prove = (...args: string[]) =>
  spawnSync(process.execPath, [...process.execArgv, main, ...args], {
    encoding: 'utf8',
  });

describe('npm run prove', function () {
  this.timeout(120_000);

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
      [false, true, true],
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
    const steps = releaseSteps({ previous: 'previous', runtime: 'node', suites: 'suites', lab: 'lab' });
    assert.deepEqual([...new Set(steps.map(([name]) => name))].sort(), Object.keys(catalog).sort());
  });

  it('reports all that a release check lacks, and starts nothing', () => {
    const args = [
      ...process.execArgv,
      main,
      '--release',
      '--previous',
      '/absent',
      '--runtime',
      '/absent/node',
      '--suites',
      '/absent',
      '--lab',
      '/absent',
    ];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      encoding: 'utf8',
      env: { ...process.env, PATH: '/absent' },
    });
    assert.deepEqual([status, stdout], [2, '']);
    assert.match(
      stderr,
      /micromamba is not on the PATH.*nft is missing.*not a built clone.*lacks connect-redis.*not a lab.*--runtime/s,
    );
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
