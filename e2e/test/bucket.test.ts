/** The manual's recipe for buckets, against an S3 server on loopback. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { Client } from '@holdfast/client';
import { freePort } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { ClusterProcess, command } from '../src/cluster-process.ts';
import { Program, runProgram } from '../src/program.ts';

/** Where `.ci/install-programs` puts a release that has `serve s3`. */
const installed = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'holdfast/rclone/bin');
const PATH = `${installed}${delimiter}${process.env.PATH}`;

describe('a backup in a bucket', () => {
  const directory = useTemporaryDirectory();

  before(async function () {
    const help = await runProgram(['sh', '-c', 'rclone serve s3 --help'], { env: { PATH } });
    if (!help.stdout.includes('--auth-key')) skip(this, 'requires rclone 1.65 or later');
  });

  it('is uploaded, downloaded and restored by the commands of the manual', async () => {
    const page = await readFile(new URL('../../docs/reference/backups.md', import.meta.url), 'utf8');
    const section = page.split(/^#+ /m).find((text) => text.startsWith('Buckets')) ?? '';
    const [remote, upload, download] = [...section.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block);
    const address = `127.0.0.1:${await freePort()}`;
    // Nothing is inherited, so that rclone finds no other configuration, credentials or proxy.
    const env = {
      PATH,
      HOME: directory,
      ENDPOINT: `http://${address}`,
      REGION: 'eu-west-1',
      ACCESS_KEY: 'access',
      SECRET_KEY: 'secret',
    };
    const [served, first, second] = [join(directory, 'served'), join(directory, 'first'), join(directory, 'second')];
    for (const path of [join(served, 'my-bucket'), first, second]) await mkdir(path, { recursive: true });
    const serve = ['rclone', 'serve', 's3', served, '--addr', address, '--auth-key', 'access,secret'];
    await using server = new Program(serve, { env });
    await server.printed(/Starting s3 server/);
    const run = async (block: string | undefined, cwd: string, { addresses }: ClusterProcess) => {
      const script = `${remote}${block}`.replaceAll(/^holdfast/gm, `'${process.execPath}' '${command}'`);
      const { code, stderr } = await runProgram(['sh', '-ec', script], {
        cwd,
        env: { ...env, HOLDFAST_NODE: addresses.join() },
      });
      assert.equal(code, 0, stderr);
    };

    await using source = await ClusterProcess.start(1);
    await using writer = new Client({ nodes: source.addresses, timeoutMs: 30_000 });
    await writer.store('s1', { user: 'ann' });
    await run(upload, first, source);
    assert.ok(existsSync(join(served, 'my-bucket/monday')));

    await using target = await ClusterProcess.start(1);
    await run(download, second, target);
    await using reader = new Client({ nodes: target.addresses, timeoutMs: 30_000 });
    assert.deepEqual((await reader.get('s1'))?.data, { user: 'ann' });
  });
});
