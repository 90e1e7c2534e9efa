// Tier: release
/** The parts of `npm run build:linux` that are quick to check. `npm run prove -- debian-package` installs the result. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import { freePorts } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory, useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { command } from '../src/cluster-process.ts';
import { Program, runProgram } from '../src/program.ts';

const scripts = new URL('../../scripts/', import.meta.url);
const hasProgram = (program: string): boolean => spawnSync(program, ['--version']).status === 0;

describe('the command of the archive and the Debian package', () => {
  it('forms a cluster, takes backups and runs scripts after its files were deleted', async function () {
    if (!hasProgram('dpkg-deb')) skip(this, 'requires Debian or Ubuntu');
    await using scratch = await temporaryDirectory();
    const [lib, backups] = [join(scratch.path, 'lib'), join(scratch.path, 'backups')];
    const build = `import { buildCommand } from '${new URL('linux/command.mjs', scripts)}';
      await buildCommand(process.argv[1], process.arch);`;
    const built = await runProgram([process.execPath, '--input-type=module', '-e', build, lib]);
    assert.equal(built.code, 0, built.stderr);

    const [first, second, proxyAddress] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const holdfast = (program: string, words: string) => new Program([process.execPath, program, ...words.split(' ')]);
    const start = `start --http none --join ${first},${second} --expect 2 --data ${scratch.path}`;
    const main = join(lib, 'command', 'main.js');
    await using node = holdfast(main, `${start}/a --listen ${first} --backup-dir ${backups} --backup-every 1s`);
    await using proxy = holdfast(main, `proxy --node ${first} --redis ${proxyAddress}`);
    await Promise.all([node.printed(/waiting/), proxy.printed(/^ready /m)]);
    assert.match(await readFile(`/proc/${node.pid}/maps`, 'utf8'), /prebuilds\/koffi/);
    await rm(lib, { recursive: true });

    await using _other = holdfast(command, `${start}/b --listen ${second}`);
    await node.printed(/^ready /m);
    const redis = new Redis(`redis://${proxyAddress}`);
    try {
      assert.equal(await redis.eval("return redis.call('INCRBY', KEYS[1], 7)", 1, 'counter'), 7);
    } finally {
      redis.disconnect();
    }
    const hasBackup = async () =>
      (await readdir(backups, { recursive: true }).catch(() => [])).join().includes('.manifest');
    await node.whileRunning(until('a backup', hasBackup, 60_000));
  });
});

describe('npm run build:linux', () => {
  const directory = useTemporaryDirectory();
  beforeEach(function () {
    if (!['dpkg-shlibdeps', 'cc'].every(hasProgram)) skip(this, 'requires dpkg-dev and a C compiler');
  });

  it('warns of a runtime whose support has ended', async () => {
    const { supportWarning } = await import(new URL('linux/runtime.mjs', scripts).href);
    const warned = ['20.19.0', '22.12.0', '23.1.0', '24.0.0', '28.0.0'].filter((version) =>
      supportWarning(version, Date.parse('2027-01-01')),
    );
    assert.deepEqual(warned, ['20.19.0', '23.1.0']);
  });

  async function refusal(...args: string[]): Promise<string> {
    const out = join(directory, 'out');
    const script = fileURLToPath(new URL('build-linux.mjs', scripts));
    const { code, stderr } = await runProgram([process.execPath, script, '--out', out, ...args]);
    assert.deepEqual({ code, hasOutput: existsSync(out) }, { code: 1, hasOutput: false }, stderr);
    return stderr;
  }

  /** A program that answers like that release of Node.js. */
  async function runtime(version: string, ...flags: string[]): Promise<string> {
    await mkdir(join(directory, 'bin'), { recursive: true });
    await writeFile(join(directory, 'main.c'), `int puts(const char *); int main() { puts("${version} linux x64"); }`);
    const script = `cc -shared -o libnode.so -x c /dev/null && cc -o bin/node main.c ${flags.join(' ')}`;
    const { code, stderr } = await runProgram(['sh', '-c', script], { cwd: directory });
    assert.equal(code, 0, stderr);
    return join(directory, 'bin', 'node');
  }

  it("refuses a runtime that needs more than the system's libraries", async () => {
    const node = await runtime('v24.0.0', '-Wl,--no-as-needed', '-L. -lnode', `-Wl,-rpath,${directory}`);
    assert.match(await refusal('--runtime', node), /may lack: libnode\.so\n.*official/);
  });

  it('refuses a runtime that is missing, too old or without its license', async () => {
    assert.match(await refusal('--runtime', join(directory, 'none')), /does not run as Node\.js.*\n.*--runtime/);
    assert.match(await refusal('--runtime', await runtime('v20.18.0')), /too old/);
    const node = await runtime('v24.0.0');
    await writeFile(join(directory, 'LICENSE'), 'The license of another program');
    assert.match(await refusal('--runtime', node), /license of Node\.js is not in .*\n.*--license/);
  });

  it('refuses an unknown option', async () => {
    assert.match(await refusal('--arch', 'arm64'), /--arch.*\n {2}usage: /);
  });
});
