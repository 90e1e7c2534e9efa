/** deploy/Dockerfile and deploy/compose.yaml. The stress test `compose` runs them. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';

interface Service {
  readonly image?: string;
  readonly volumes: readonly string[];
}

const BACKUPS = '/var/lib/holdfast-backups';
const root = fileURLToPath(new URL('../../', import.meta.url));
const file = join(root, 'deploy', 'compose.yaml');

describe('deploy/compose.yaml', function () {
  this.timeout(600_000);

  it('follows the schema of Compose', async () => {
    await promisify(execFile)(join(root, 'e2e', 'node_modules', '.bin', 'dclint'), ['--quiet', file]).catch(
      ({ stdout, stderr }) => assert.fail(`${stdout}${stderr}`),
    );
  });

  it('builds no tag twice', async () => {
    const { services } = parse(await readFile(file, 'utf8'), { merge: true }) as { services: Record<string, Service> };
    assert.equal(new Set(Object.entries(services).map(([name, { image }]) => image ?? name)).size, 3);
  });

  it('names every volume of the image, so that `down` neither loses nor abandons one', async () => {
    const { services } = parse(await readFile(file, 'utf8'), { merge: true }) as { services: Record<string, Service> };
    const paths = (await readFile(join(root, 'deploy', 'Dockerfile'), 'utf8')).match(/(?<=^VOLUME ).*/gm) ?? [];
    for (const { volumes } of Object.values(services))
      assert.deepEqual(
        volumes.map((text) => text.split(':')[1]),
        [...paths, BACKUPS],
      );
  });

  it('documents commands whose token any container user can read, under any umask', async () => {
    await using scratch = await temporaryDirectory();
    for (const source of [file, join(root, 'docs', 'operating', 'compose.md')]) {
      const lines = (await readFile(source, 'utf8')).match(/\(?(umask|openssl rand|\w+ .*token deploy\/).*/g) ?? [];
      for (const umask of ['002', '077']) {
        const script = [`umask ${umask}`, 'rm -rf deploy', 'mkdir deploy', ...lines].join('\n');
        await promisify(execFile)('sh', ['-ec', script], { cwd: scratch.path });
        assert.equal((await stat(join(scratch.path, 'deploy', 'holdfast.token'))).mode & 0o777, 0o644, script);
      }
    }
  });
});
