/** How contributors select tests, and which runs fail. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from '../../test-kit/src/waiting.ts';
import { runProgram } from '../src/program.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const commands = { mocha: 'node_modules/mocha/bin/mocha.js', 'npm test': 'scripts/test.mjs' };

describe('the test runner', () => {
  let clone: string;

  async function write(files: Readonly<Record<string, string>>): Promise<void> {
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(clone, path)), { recursive: true });
      await writeFile(join(clone, path), text);
    }
  }

  before(async () => {
    clone = await mkdtemp(join(tmpdir(), 'holdfast-runner-'));
    await write({
      'packages/tables/test/quick.test.ts': "// Tier: short\nit('quick', () => {});",
      'packages/tables/test/deep/slow.test.ts': "it('slow', () => {});",
      'packages/tables/test/helper.ts': "throw new Error('a helper is no test');",
      'packages/tables/src/index.ts': '',
      'packages/client/test/unmarked.test.ts': "it('of another package', () => {});",
      'packages/client/test/rare.test.ts': '// Tier: release',
      'new-folder/first.test.ts': "it('in a new folder', () => {});",
    });
    await mkdir(join(clone, 'packages/tables/node_modules'));
    await symlink(join(clone, 'packages/client'), join(clone, 'packages/tables/node_modules/client'));
  });
  after(() => rm(clone, { recursive: true, force: true }));

  async function run(script: string, path: string, ...options: string[]): Promise<[number | null, string]> {
    const words = [process.execPath, script, join(clone, path), '--dry-run', ...options];
    const { code, stdout, stderr } = await runProgram(words, { cwd: root });
    return [code, /^error: .*/im.exec(stderr)?.[0] ?? /^\d+ passed/m.exec(stdout)?.[0] ?? stdout + stderr];
  }

  for (const [name, script] of Object.entries(commands)) {
    it(`${name} selects a folder's own tests, of both tiers and from its subfolders`, async () => {
      assert.deepEqual(await run(script, 'packages/tables'), [0, '2 passed']);
      assert.deepEqual(await run(script, 'packages/tables/test'), [0, '2 passed']);
    });

    it(`${name} fails if it selects nothing`, async () => {
      const [code, message] = await run(script, 'packages/tables', '--grep', 'no such title');
      assert.deepEqual([code, message], [1, 'error: no test was selected; check the paths and the pattern of --grep']);
      assert.equal((await run(script, 'packages/tables/src'))[0], 1);
    });
  }

  it('npm test refuses a mistyped path beside a correct one', async () => {
    const [code, message] = await run(commands['npm test'], 'packages/tables', 'packages/tabels');
    assert.deepEqual([code, message], [1, 'error: "packages/tabels" is neither a test file nor a folder with tests']);
  });

  it('npm test selects a package for logins by its folder', async () => {
    const words = [process.execPath, commands['npm test'], 'integrations/php/laravel', '--list'];
    assert.equal((await runProgram(words, { cwd: root })).stdout, 'e2e/test/logins/php.test.ts\n');
  });

  it('npm test names each file that crashes, hangs or cannot be loaded, ends what a hung one has started, and goes on', async () => {
    const pidFile = join(clone, 'pid');
    await write({
      'broken/aborts.test.ts': "it('aborts', () => process.kill(process.pid, 'SIGKILL'));",
      'broken/exits.test.ts': "it('exits', () => process.exit(0));",
      'broken/hangs.test.ts': `import { spawn } from 'node:child_process';
        import { writeFileSync } from 'node:fs';
        writeFileSync('${pidFile}', String(spawn('sleep', ['300']).pid));
        it('spins', () => { for (;;); }).timeout(1);`,
      'broken/invalid.test.ts': "throw new Error('no such module');",
      'broken/rejects.test.ts': "it('rejects', () => void Promise.reject(new Error('lost')));",
      'broken/works.test.ts': "it('works', () => {}); it.skip('waits');",
    });
    const { code, stdout } = await runProgram([process.execPath, commands['npm test'], join(clone, 'broken')], {
      cwd: root,
    });
    assert.deepEqual([code, stdout.trimEnd().split('\n').at(-1)], [1, '2 passed, 5 failed, 1 skipped']);
    assert.deepEqual([...stdout.matchAll(/^FAILED: .*broken\/(.*)/gm)].map(([, failure]) => failure).sort(), [
      'aborts.test.ts: crashed with SIGKILL in: aborts',
      'exits.test.ts: crashed with exit code 0 in: exits',
      'hangs.test.ts: hung in: spins',
      'invalid.test.ts: could not be loaded',
      'rejects.test.ts: "after all" hook: afterAll for "rejects"',
    ]);
    const stateOfSleep = ['ps', '-o', 'stat=', '-p', await readFile(pidFile, 'utf8')];
    await until(
      'the child has ended',
      async () => /^(Z|$)/.test((await runProgram(stateOfSleep)).stdout.trim()),
      60_000,
    );
  });

  it('starts the longest files first, and records durations', async () => {
    const { longestFirst, recordDurations } = await import(join(root, 'scripts/test-durations.mjs'));
    const [quick, slow, unknown] = ['packages/tables/test/quick.test.ts', 'new-folder/first.test.ts', 'new.test.ts'];
    await write({ 'scripts/test-durations.json': JSON.stringify({ [quick]: 1, [slow]: 2, 'deleted.test.ts': 5 }) });
    recordDurations(clone, [{ name: slow, seconds: 59.7 }]);
    assert.deepEqual(JSON.parse(await readFile(join(clone, 'scripts/test-durations.json'), 'utf8')), {
      [quick]: 1,
      [slow]: 60,
    });
    assert.deepEqual(longestFirst(clone, [quick, unknown, slow]), [slow, unknown, quick]);
  });

  it('fails a run with an unhandled rejection, and names its test', async () => {
    const file = join(clone, 'rejects.cjs');
    await writeFile(file, "it('rejects', () => void Promise.reject(new Error('lost')));");
    const words = [process.execPath, commands.mocha, file];
    const { code, stdout } = await runProgram(words, { cwd: root });
    assert.deepEqual([code, stdout.trimEnd().split('\n').at(-1)], [1, '1 passed, 1 failed, 0 skipped']);
    assert.match(stdout, /after "rejects": Error: lost/);
  });

  it("takes an option's value for no path, and recognizes each spelling of a search", async () => {
    const { selectionOf } = await import(join(root, 'scripts/test-selection.cjs'));
    for (const words of [['--grep', 'e2e'], ['-g', 'a.test.ts'], ['--grep=e2e'], ['-f', 'e2e']])
      assert.deepEqual(selectionOf(words), { paths: [], isSearch: true });
    assert.deepEqual(selectionOf(['--bail', 'e2e', '-t', '5']), { paths: ['e2e'], isSearch: false });
  });

  it('puts a marked file in its tier, and every other file in the long tier, whatever its folder', async () => {
    const { filesOfTiers } = await import(join(root, 'scripts/test-tiers.mjs'));
    assert.deepEqual(filesOfTiers(join(clone, 'packages')), {
      short: ['tables/test/quick.test.ts'],
      long: ['client/test/unmarked.test.ts', 'tables/test/deep/slow.test.ts'],
      release: ['client/test/rare.test.ts'],
    });
    await write({ 'mistyped/one.test.ts': '// Tier: shrot' });
    assert.throws(() => filesOfTiers(join(clone, 'mistyped')), /one.test.ts names the tier "shrot"/);
  });
});
