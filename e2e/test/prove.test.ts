import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { catalog } from '../src/stress-tests/catalog.ts';

const main = fileURLToPath(new URL('../src/prove.ts', import.meta.url));
const prove = (...args: string[]) =>
  spawnSync(process.execPath, [...process.execArgv, main, ...args], {
    encoding: 'utf8',
  });

describe('npm run prove', function () {
  this.timeout(120_000);

  it('refuses an unknown name, and a size that would test nothing', () => {
    for (const args of [['failover', '0'], ['failover', 'abc'], ['constructor']]) {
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
    const jobs: { name: string; needsRelease: boolean }[] = JSON.parse(prove('--matrix').stdout);
    const needsRelease = new Map(jobs.map(({ name, needsRelease }) => [name, needsRelease]));
    assert.deepEqual(
      ['failover', 'adoption', 'upgrade'].map((name) => needsRelease.get(name)),
      [false, false, true],
    );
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
