/** The release check, on a made-up repository whose steps are lines of Bash. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { git } from '../../scripts/file-graph.mjs';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { Program } from '../src/program.ts';
import { Tree } from '../src/release-check/inputs.ts';
import type { Step } from '../src/release-check/step.ts';

const main = fileURLToPath(new URL('made-up-check.ts', import.meta.url));

describe('the release check', () => {
  const scratch = useTemporaryDirectory();
  const clone = join(scratch, 'clone');
  const read = (name: string): string =>
    existsSync(join(scratch, name)) ? readFileSync(join(scratch, name), 'utf8') : '';

  function commit(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(clone, path)), { recursive: true });
      writeFileSync(join(clone, path), text);
    }
    git(clone, 'add', '.');
    git(
      clone,
      '-c',
      'user.name=Ann',
      '-c',
      'user.email=ann@example.test',
      'commit',
      '--no-gpg-sign',
      '--message',
      'change',
    );
  }

  /** Each step adds its name to the file `ran`. */
  function step(name: string, command = 'true', more: Partial<Step> = {}): Step {
    return { name, command: `echo ${name} >> "$OUT/ran"; ${command}`, reads: [], isAlone: true, minutes: 1, ...more };
  }

  function start(steps: readonly Step[], args = '--release', root = clone): Program {
    rmSync(join(scratch, 'ran'), { force: true });
    const words = [process.execPath, ...process.execArgv, main, root, JSON.stringify(steps), ...args.split(' ')];
    return new Program(words, { env: { ...process.env, OUT: scratch, TMPDIR: scratch, XDG_CACHE_HOME: scratch } });
  }

  /** @returns the exit code with the steps that ran, and the output */
  async function check(...args: Parameters<typeof start>): Promise<[string, string]> {
    const program = start(...args);
    const how = await program.ended();
    return [`${how}: ${read('ran').trim().split('\n').join(' ')}`, program.output];
  }

  beforeEach(() => {
    git(scratch, 'init', clone);
    commit({
      'packages/store/src/index.ts': '',
      'packages/store/test/store.test.ts': '',
      'e2e/src/plain.ts': "import './shared.ts';",
      // biome-ignore lint/suspicious/noTemplateCurlyInString: the text of a source file
      'e2e/src/recipes.ts': "import './shared.ts'; read(`docs/using/${name}.md`, 'integrations/php');",
      'e2e/src/shared.ts': '// See docs/start.md.',
      'docs/start.md': '',
      'docs/using/client.md': '',
      'integrations/php/Logins.php': '',
      'integrations/rails/logins.rb': '',
    });
  });

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGKILL'] as const) {
    it(`repeats no step that passed before a ${signal}, and leaves no process`, async () => {
      // With job control, a process gets its own group. Only a living release check can find such a group.
      const group = signal === 'SIGKILL' ? '' : 'set -m;';
      const children = `sleep 600 & kill -STOP $!; frozen=$!; ${group} sleep 600 & echo $$,$frozen,$! > "$OUT/pids"`;
      const waits = `test -e "$OUT/pids" && exit; trap 'exit 0' TERM; ${children}; while sleep 1; do :; done`;
      const steps = [step('first'), step('second', waits), step('third')];
      await using interrupted = start(steps);
      const pids = await interrupted.until(() => /.+(?=\n)/.exec(read('pids'))?.[0]);
      await interrupted.stop(signal);
      const areGone = (): boolean => !/^\s*[^Z\s]/m.test(`${spawnSync('ps', ['-o', 'stat=', '-p', pids]).stdout}`);
      if (signal === 'SIGKILL') await until('the processes end', async () => areGone(), 30_000);
      assert.ok(areGone());
      assert.equal(read('ran'), 'first\nsecond\n');
      assert.equal((await check(steps))[0], 'exit 0: second third');
    });
  }

  it('reopens exactly the steps that can read a changed file', () => {
    const steps = ['plain', 'recipes'].map((name) => step(name, 'true', { reads: [`e2e/src/${name}.ts`] }));
    steps.push(step('all', 'true', { reads: ['.'] }));
    const keys = (): string[] => {
      const tree = new Tree(clone);
      return steps.map((one) => tree.keyed(one).key);
    };
    for (const [path, expected] of Object.entries({
      'packages/store/src/index.ts': 'plain recipes all',
      'pnpm-lock.yaml': 'plain recipes all',
      'unknown/file': 'plain recipes all',
      'docs/using/client.md': 'recipes all',
      'docs/using/events.md': 'recipes all',
      'integrations/php/Logins.php': 'recipes all',
      'integrations/rails/logins.rb': 'all',
      'packages/store/test/store.test.ts': 'all',
      'docs/start.md': 'all',
      'e2e/src/shared.ts': 'plain recipes all',
    })) {
      const before = keys();
      commit({ [path]: 'changed' });
      const reopened = keys().flatMap((key, index) => (key === before[index] ? [] : [steps[index]?.name]));
      assert.equal(reopened.join(' '), expected, path);
    }
  });

  it('gives a step another key for other arguments, settings or major versions of Node.js', () => {
    const tree = new Tree(clone);
    const keyOf = (more: Partial<Step>, version = '24.1.0') => tree.keyed(step('one', 'true', more), [], version).key;
    assert.equal(keyOf({}), keyOf({ minutes: 2 }, '24.2.0'));
    assert.equal(new Set([keyOf({}), keyOf({ command: ':' }), keyOf({ settings: '2' }), keyOf({}, '26.1.0')]).size, 4);
  });

  it('keeps its results in a fresh clone of another commit, until the product changes', async () => {
    const steps = [step('one', 'test -e packages/store/src/index.ts')];
    assert.equal((await check(steps))[0], 'exit 0: one');
    commit({ 'docs/start.md': 'changed' });
    git(scratch, 'clone', clone, 'fresh');
    assert.equal((await check(steps, '--release', join(scratch, 'fresh')))[0], 'exit 0: ');
    writeFileSync(join(clone, 'packages/store/src/index.ts'), 'changed');
    assert.match((await check(steps, '--verdict')).join(), /^exit 2: ,error: .* commit them/);
    commit({});
    assert.match((await check(steps, '--verdict')).join(), /^exit 1: ,.*^not run +one\nDOES NOT HOLD: 0 of 1/ms);
  });

  it('repeats what failed, was skipped or changed its files, and fails a flaky step', async () => {
    const firstTime = (command: string): string => `test -e "$OUT/mended" || { ${command}; }`;
    const steps = [
      step('fails', `echo $SEED >> "$OUT/seeds"; ${firstTime('echo the reason; false')}`),
      step('lacks', firstTime('exit 77')),
      step('mocha', firstTime('echo 3 passed, 0 failed, 1 skipped')),
      step('edits', firstTime('echo edited > docs/start.md')),
      step('passes', 'test ! -s docs/start.md'),
    ];
    const [ran, output] = await check(steps);
    assert.equal(ran, 'exit 1: fails lacks mocha edits passes');
    assert.match(
      output,
      /^failed +fails: .*\nskipped +lacks: .*\nskipped +mocha: .*\nchanged +edits: .*\nDOES NOT HOLD: 1 of 5/m,
    );
    writeFileSync(join(scratch, 'mended'), '');
    const [again, verdict] = await check(steps);
    assert.equal(again, 'exit 1: fails lacks mocha edits');
    const [, log = ''] =
      /^flaky +fails: (.*)\nDOES NOT HOLD: 5 of 5 .* 1 of them only after failing/m.exec(verdict) ??
      assert.fail(verdict);
    assert.match(readFileSync(log, 'utf8'), /^the reason$/m);
    assert.match(read('seeds'), /^(\d+)\n\1\n$/);
  });

  it('gives each lane its own ports and clone, and runs the other steps alone', async () => {
    const meets = (own: string, other: string): Step => {
      const wait = `for _ in {1..600}; do test -e "$OUT/${other}" && break; sleep 0.1; done; test -e "$OUT/${other}"`;
      const command = `echo $HOLDFAST_TEST_PORT_RANGE $PWD > "$OUT/${own}"; ${wait}; touch "$OUT/${own}.ended"`;
      return step(own, command, { isAlone: false });
    };
    const steps = [step('alone', 'ls "$OUT"/{left,right}.ended'), meets('left', 'right'), meets('right', 'left')];
    assert.match((await check(steps, '--release --lanes 2'))[0], /^exit 0: \w+ \w+ alone$/);
    assert.match([read('left'), read('right')].sort().join(''), /^0\/2 (.+)\n1\/2 (?!\1\n)/);
  });

  it('runs a named part, or what fits into a time budget', async () => {
    const steps = [step('long', 'true', { minutes: 90 }), step('short'), step('other')];
    assert.match(
      (await check(steps, '--release --only other')).join(),
      /^exit 0: other,.*not the whole release check/s,
    );
    assert.match((await check(steps, '--release --minutes 60')).join(), /^exit 1: short,.*2 of 3 .* about 90 min/s);
  });
});
