/** What the files in deploy say of systemd and of this clone. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { FakeIo } from '../../packages/cli/test/fake-io.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';

const deploy = fileURLToPath(new URL('../../deploy/', import.meta.url));
/** Of 100: what systemd calls OK is below 50. */
const EXPOSURE_MAX = 15;

describe('the files in deploy', () => {
  it('contain units that systemd accepts, and that sandbox their processes', async function () {
    if (spawnSync('systemd-analyze', ['--version']).status !== 0) skip(this, 'requires systemd-analyze');
    await using scratch = await temporaryDirectory();
    for (const name of ['holdfast.service', 'holdfast-proxy.service', 'holdfast-backup.service']) {
      const unit = join(scratch.path, name);
      const text = await readFile(join(deploy, name), 'utf8');
      // It must be there, and nothing is installed here.
      await writeFile(unit, text.replace(/^ExecStart=\S+/m, `ExecStart=${process.execPath}`));
      const { stderr } = await promisify(execFile)('systemd-analyze', ['verify', unit]);
      assert.equal(stderr, '');
      const words = ['security', '--offline=true', `--threshold=${EXPOSURE_MAX}`, unit];
      await promisify(execFile)('systemd-analyze', words).catch(({ stdout }) => assert.fail(stdout));
    }
    const socket = join(scratch.path, 'holdfast-proxy.socket');
    const onTcp = await readFile(join(deploy, 'holdfast-proxy.socket'), 'utf8');
    for (const text of [onTcp, onTcp.replace(/^ListenStream.*/m, '').replaceAll(/^#(?=\w)/gm, '')]) {
      await writeFile(socket, text);
      assert.equal((await promisify(execFile)('systemd-analyze', ['verify', socket])).stderr, '');
    }
  });

  it('start a node after the clock is set', async () => {
    const unit = await readFile(join(deploy, 'holdfast.service'), 'utf8');
    assert.match(unit, /^After=.*\btime-sync\.target\b/m);
  });

  it('need no backup.env if a drop-in replaces the EnvironmentFile', async () => {
    const unit = await readFile(join(deploy, 'holdfast-backup.service'), 'utf8');
    assert.deepEqual(unit.match(/^\w+(?==.*backup\.env)/gm), ['EnvironmentFile', 'LoadCredential']);
    // A credential is optional if it has a default.
    assert.match(unit, /^LoadCredential=([\w-]+):.*\nSetCredential=\1:./m);
  });

  it('let a node and a proxy share a host', async () => {
    const names = ['holdfast.service', 'holdfast.env', 'proxy.env', 'holdfast-proxy.socket'];
    const texts = await Promise.all(names.map((name) => readFile(join(deploy, name), 'utf8')));
    const settings = texts.join('').replaceAll(/^#.*/gm, '');
    const listeners = settings.matchAll(/(?:HOLDFAST_(?:LISTEN|HTTP|REDIS|REDIS_SENTINEL)|ListenStream)=\S*:(\d+)/g);
    assert.deepEqual(
      Array.from(listeners, ([, port]) => port),
      ['7400', '6379'],
    );
  });

  it('give the image the licenses of all that it holds, and the library that Node.js needs', async () => {
    const dockerfile = await readFile(join(deploy, 'Dockerfile'), 'utf8');
    for (const file of ['/usr/local/LICENSE', '/package/LICENSE', '/package/dist/THIRD-PARTY-LICENSES.txt']) {
      assert.match(dockerfile, new RegExp(`^COPY --from=build (.* )?${file} `, 'm'));
    }
    assert.match(dockerfile, /apt-get install .*\blibatomic1\b/);
    // As process 1, Node.js would ignore a signal that arrives before its handlers exist.
    assert.match(dockerfile, /^ENTRYPOINT \["tini",/m);
  });

  it('set variables that are options of their command', async () => {
    const files = (await readdir(deploy, { recursive: true })).filter(
      (name) => /Dockerfile$|\.(yaml|env|service)$/.test(name) && !name.startsWith('helm'),
    );
    for (const file of files) {
      const { stdout: help } = await new FakeIo().run(
        `${file.includes('proxy') ? 'proxy' : /rollout|backup/.test(file) ? 'status' : 'start'} --help`,
      );
      const text = await readFile(join(deploy, file), 'utf8');
      // The rollout script reads the variables of the nodes, and sets none.
      for (const [variable, name = ''] of text.matchAll(/(?<!includes\(')HOLDFAST_([A-Z_]+)/g)) {
        assert.ok(help.includes(` --${name.toLowerCase().replaceAll('_', '-')} `), `${file}: ${variable}`);
      }
    }
    assert.ok(files.length >= 5, `${files}`);
  });

  it('name the version of this clone', async () => {
    const { version } = JSON.parse(await readFile(join(deploy, '..', 'package.json'), 'utf8'));
    for (const [file, text] of [
      ['Dockerfile', `image.version="${version}"`],
      ['helm/holdfast/Chart.yaml', `version: ${version}\nappVersion: ${version}`],
      ['kubernetes/holdfast.yaml', `image: holdfast:${version}`],
    ] as const) {
      assert.ok((await readFile(join(deploy, file), 'utf8')).includes(text), `${file}: ${text}`);
    }
  });
});
