/** How contributors select tests, and which runs fail. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runProgram } from '../src/program.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const commands = { mocha: 'node_modules/mocha/bin/mocha.js', 'npm test': 'scripts/test.mjs' };

describe('the test runner', () => {
  let clone: string;

  before(async () => {
    clone = await mkdtemp(join(tmpdir(), 'holdfast-runner-'));
    const files = {
      'packages/tables/test/quick.test.ts': "// Tier: short\nit('quick', () => {});",
      'packages/tables/test/deep/slow.test.ts': "it('slow', () => {});",
      'packages/tables/test/helper.ts': "throw new Error('a helper is no test');",
      'packages/tables/src/index.ts': '',
      'packages/client/test/unmarked.test.ts': "it('of another package', () => {});",
      'new-folder/first.test.ts': "it('in a new folder', () => {});",
    };
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(clone, path)), { recursive: true });
      await writeFile(join(clone, path), text);
    }
    await mkdir(join(clone, 'packages/tables/node_modules'));
    await symlink(join(clone, 'packages/client'), join(clone, 'packages/tables/node_modules/client'));
  });
  after(() => rm(clone, { recursive: true, force: true }));

  /** Runs without the variable that would add its counts to those of the run that this test is part of. */
  async function run(script: string, path: string, ...options: string[]): Promise<[number | null, string]> {
    const words = [process.execPath, script, join(clone, path), '--dry-run', ...options];
    const { code, stdout, stderr } = await runProgram(['env', '-u', 'HOLDFAST_TEST_COUNTS', ...words], { cwd: root });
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
    const words = [process.execPath, commands['npm test'], 'integrations/rails', '--dry-run'];
    const { stdout } = await runProgram(words, { cwd: root });
    assert.match(stdout, /Rails.* passes the conformance test/);
    assert.doesNotMatch(stdout, /Django/);
  });

  it('npm test counts a run that aborts as a failure', async () => {
    const script = join(clone, 'aborts.cjs');
    await writeFile(script, "process.kill(process.pid, 'SIGABRT');");
    const words = [process.execPath, commands['npm test'], join(clone, 'new-folder'), '--require', script];
    const { code, stdout } = await runProgram(['sh', '-c', 'ulimit -c 0; exec "$@"', 'sh', ...words], { cwd: root });
    assert.deepEqual([code, stdout.trimEnd().split('\n').at(-1)], [1, '0 passed, 1 failed, 0 skipped']);
  });

  it('fails a run with an unhandled rejection, and names its test', async () => {
    const file = join(clone, 'rejects.cjs');
    await writeFile(file, "it('rejects', () => void Promise.reject(new Error('lost')));");
    const words = ['env', '-u', 'HOLDFAST_TEST_COUNTS', process.execPath, commands.mocha, file];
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

  it('puts a marked file in the short tier, and every other file in the long tier, whatever its folder', async () => {
    const { filesOfRuns } = await import(join(root, 'scripts/test-runs.mjs'));
    const { short, long } = filesOfRuns(clone);
    assert.deepEqual(Object.values(short).flat(), ['packages/tables/test/quick.test.ts']);
    assert.deepEqual(Object.values(long).flat().sort(), [
      'new-folder/first.test.ts',
      'packages/client/test/unmarked.test.ts',
      'packages/tables/test/deep/slow.test.ts',
    ]);
  });
});
