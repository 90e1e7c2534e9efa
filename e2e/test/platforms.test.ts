/** The command and the npm scripts, under the restrictions of other platforms. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ClusterProcess, holdfast } from '../src/cluster-process.ts';
import { runProgram } from '../src/program.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

describe('a platform without a LevelDB binary', () => {
  // LevelDB's loader looks for the binary of this architecture.
  const through = ['env', 'npm_config_arch=riscv64'];

  it('runs client commands, and start explains why it cannot run', async () => {
    await using cluster = await ClusterProcess.start(1);
    const node = ['--node', ...cluster.addresses];
    const stored = await holdfast(['store', 'a', '{"b":1}', ...node], { through });
    assert.equal(stored.code, 0, stored.stderr);
    assert.deepEqual(JSON.parse((await holdfast(['get', 'a', ...node], { through })).stdout), { b: 1 });

    const start = ['start', '--data', join(cluster.directory, 'other'), '--listen', '127.0.0.1:0'];
    const { code, stderr } = await holdfast(start, { through });
    assert.equal(code, 2);
    assert.match(stderr, /^error: LevelDB.* cannot be loaded on this platform: .*riscv64.*\n.*run nodes on Linux/);
  });

  it('lets a program continue if it catches the error', async () => {
    const storage = new URL('../../packages/storage/dist/engine/leveldb/load-leveldb.js', import.meta.url);
    const script = `import { loadLevelDb } from '${storage}';
      await loadLevelDb().catch((error) => console.log(error.code));`;
    const { code, stdout, stderr } = await runProgram([
      ...through,
      process.execPath,
      '--input-type=module',
      '-e',
      script,
    ]);
    assert.deepEqual([code, stdout, stderr], [0, 'NOT_SUPPORTED\n', '']);
  });
});

describe('the npm scripts', () => {
  it('send whoever runs the tests on Windows to WSL', async () => {
    const windows = "data:text/javascript,Object.defineProperty(process, 'platform', { value: 'win32' })";
    const script = [join(root, 'scripts', 'test.mjs'), '--unit', 'none.test.ts'];
    const { code, stdout, stderr } = await runProgram([process.execPath, '--import', windows, ...script]);
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, /^error: .*Windows.*\n.*WSL/);
  });

  it('use only what sh and cmd.exe have in common', async () => {
    const { scripts } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
    const commands = Object.values<string>(scripts).flatMap((script) => script.split(' && '));
    assert.deepEqual(
      commands.filter((command) => !/^(node|npm|biome|knip|c8|tsc)( [\w.:/=@-]+)*$/.test(command)),
      [],
    );
  });
});
