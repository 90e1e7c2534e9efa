/** The scripts in `.ci`, and the workflows that run them. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { type CommandResult, runProgram } from '../src/program.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const withNode = join(root, '.ci/with-node');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

describe('.ci/with-node', () => {
  /** Asks for the version of Node.js 99. @param micromamba the script that stands in for it, if it is installed */
  async function versionWith(micromamba: string | undefined): Promise<CommandResult> {
    await using scratch = await temporaryDirectory();
    const bin = join(scratch.path, 'bin');
    await mkdir(bin);
    await symlink(process.execPath, join(bin, 'node'));
    for (const name of ['rm', 'mkdir', 'chmod', 'timeout']) await symlink(`/bin/${name}`, join(bin, name));
    if (micromamba !== undefined) await writeFile(join(bin, 'micromamba'), `#!/bin/sh\n${micromamba}`, { mode: 0o755 });
    const env = { PATH: bin, XDG_CACHE_HOME: scratch.path };
    return await runProgram(['/bin/bash', withNode, '99', 'node', '--version'], { env });
  }

  it('runs the command on the release that it has installed', async () => {
    const install = 'mkdir -p "$5/bin" && cd "$5/bin" && echo "echo v99.0.0" > node && chmod +x node';
    assert.equal((await versionWith(install)).stdout, 'v99.0.0\n');
  });

  it('fails, and runs nothing, if the installation fails', async () => {
    const { code, stdout, stderr } = await versionWith('echo no such package; exit 1');
    assert.deepEqual({ code, stdout }, { code: 1, stdout: '' });
    assert.match(stderr, /could not install Node.js 99: no such package/);
  });

  it('says that it uses the usual release if there is no micromamba', async () => {
    const { stdout, stderr } = await versionWith(undefined);
    assert.equal(stdout, `${process.version}\n`);
    assert.match(stderr, /Node.js 99 is not tested/);
  });
});

describe('.ci/run', () => {
  it('counts a run without totals as a failure', async () => {
    await using scratch = await temporaryDirectory();
    const scripts = {
      run: read('.ci/run'),
      'install-programs': '',
      lts: '',
      'with-node': '[[ $3 == test ]] || exit 137; echo "5 passed, 0 failed, 1 skipped"',
    };
    await mkdir(join(scratch.path, '.ci'));
    for (const [name, text] of Object.entries(scripts)) await writeFile(join(scratch.path, '.ci', name), text);
    for (const name of ['package.json', 'deploy']) await symlink(join(root, name), join(scratch.path, name));
    const { code, stdout } = await runProgram(['bash', join(scratch.path, '.ci/run')]);
    assert.deepEqual([code, stdout.trimEnd().split('\n').at(-1)], [1, '5 passed, 1 failed, 1 skipped']);
  });
});

describe('the build', () => {
  it('checks the types of every package', () => {
    const checked = JSON.parse(read('tsconfig.json')).references.map(({ path }: { path: string }) => path);
    for (const parent of ['packages', 'packages/adapters']) {
      const folders = readdirSync(join(root, parent)).map((name) => `${parent}/${name}`);
      for (const folder of folders.filter((one) => existsSync(join(root, one, 'src'))))
        assert.ok(checked.includes(folder), folder);
    }
  });
});

describe('the workflows', () => {
  it('run the stress tests on the Node.js of the packages', () => {
    const imagesOf = (name: string) =>
      new Set(read(`.github/workflows/${name}.yml`).match(/node:\d+/g) ?? assert.fail(name));
    assert.deepEqual(imagesOf('stress'), imagesOf('release'));
  });

  it('pass actionlint', async function () {
    const bin = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'holdfast', 'actionlint', 'bin');
    if (!existsSync(join(bin, 'actionlint'))) skip(this, 'requires actionlint from .ci/install-programs');
    const files = ['ci', 'release', 'simulation', 'stress'].map(
      (name) => new URL(`../../.github/workflows/${name}.yml`, import.meta.url),
    );
    const env = { ...process.env, PATH: `${bin}:${process.env.PATH}` };
    const { code, stdout, stderr } = await runProgram(['actionlint', ...files.map((file) => fileURLToPath(file))], {
      env,
    });
    assert.equal(code, 0, stdout + stderr);
  });
});
