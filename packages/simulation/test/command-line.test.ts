import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError, wholeNumber } from '../src/command-line.ts';
import { checkScope, defaultScope } from '../src/exploration/scope.ts';
import { readOptions, USAGE } from '../src/options.ts';

describe("the simulator's command-line options", () => {
  it('must be integers within their limits, and an invalid one is named', () => {
    assert.equal(wholeNumber('7', 'nodes', 1, 7), 7);
    for (const text of ['', '0', '8', '-1', '1.5', '1e0', ' 1', 'abc']) {
      const message = `--nodes must be a whole number from 1 to 7, not "${text}"`;
      assert.throws(() => wholeNumber(text, 'nodes', 1, 7), new UsageError(message));
    }
    assert.throws(() => wholeNumber('9007199254740993', 'count', 1), /--count must be a whole number of at least 1/);
  });

  for (const [options, problem] of [
    ['--seed 1 --seeds 1..2', 'specify either --seed or --seeds'],
    ['--seeds 5', '--seeds must be a range such as 1..1000, not "5"'],
    ['--seeds 1..2..3', '--seeds must be a range such as 1..1000, not "1..2..3"'],
    ['--seeds 5..1', '--seeds must be a whole number from 5 to 4294967295, not "1"'],
    ['--seeds 1..2 --trace', '--trace and --history require --seed'],
    ['--seed 1 --processes 2', '--processes requires --seeds'],
    ['--seed 1 --minutes 2', '--minutes and --seed-timeout cannot be used with --seed'],
    ['--seed 4294967296', '--seed must be a whole number from 1 to 4294967295, not "4294967296"'],
    ['--seed 1 --nodes 8', '--nodes must be a whole number from 1 to 7, not "8"'],
    ['--seed 1 --faults loss,fire', '--faults: unknown fault "fire"'],
    ['--seed 1 --thresholds size', '--thresholds: unknown threshold "size"'],
    ['--seed 1 --workload idle', '--workload: unknown workload "idle"'],
  ] as const) {
    it(`are refused: simulate ${options}`, () => {
      assert.throws(() => readOptions(options.split(' ')), new UsageError(problem));
    });
  }

  it('select fresh default seeds when there are none', () => {
    const [one, other] = [readOptions([]), readOptions([])];
    assert.ok('seeds' in one && 'seeds' in other);
    assert.equal(one.seeds.to - one.seeds.from, 999);
    assert.notEqual(one.seeds.from, other.seeds.from);
  });

  it('of an exploration keep it within what it can count', () => {
    assert.throws(() => checkScope({ ...defaultScope, crashes: 16 }), UsageError);
    assert.throws(() => checkScope({ ...defaultScope, nodes: 6 }), UsageError);
    assert.throws(() => checkScope({ ...defaultScope, statesMax: 0 }), UsageError);
  });

  it('that are wrong end the process with code 2 and the usage, a history that cannot be written before the run', function () {
    this.timeout(600_000);
    const main = fileURLToPath(new URL('../src/main.ts', import.meta.url));
    const path = join(tmpdir(), 'no such directory', 'run.jsonl');
    const args = [...process.execArgv, main, '--seed', '1', '--history', path];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    assert.equal(status, 2);
    assert.equal(stdout, '');
    assert.match(stderr, /^--history: ENOENT/);
    assert.ok(stderr.includes(USAGE));
  });

  it('that an exploration would ignore are refused', function () {
    this.timeout(600_000);
    const main = fileURLToPath(new URL('../src/exploration/main.ts', import.meta.url));
    const args = [...process.execArgv, main, '--seed', '5'];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    assert.equal(status, 2);
    assert.equal(stdout, '');
    assert.match(stderr, /^--seed requires --walks/);
  });
});
