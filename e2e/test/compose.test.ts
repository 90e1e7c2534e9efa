/** deploy/Dockerfile and deploy/compose.yaml. No engine is needed: a small one runs the image as they say. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmod, chown, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { until } from '../../test-kit/src/waiting.ts';
import type { Container } from '../src/containers/container.ts';
import { canRunContainers, Engine } from '../src/containers/engine.ts';

interface Service {
  readonly image?: string;
  readonly environment: Readonly<Record<string, string | number>>;
  readonly volumes: readonly string[];
  readonly ports: readonly string[];
  readonly healthcheck: { readonly test: readonly [string, ...string[]] };
}

const root = fileURLToPath(new URL('../../', import.meta.url));
const file = join(root, 'deploy', 'compose.yaml');
const command = join(root, 'packages', 'cli', 'bin', 'holdfast.js');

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

  it('documents commands whose token any container user can read, under any umask', async () => {
    await using scratch = await temporaryDirectory();
    for (const source of [file, join(root, 'docs', 'operating', 'other-deployments.md')]) {
      const lines = (await readFile(source, 'utf8')).match(/\(?(umask|openssl rand|\w+ .*token deploy\/).*/g) ?? [];
      for (const umask of ['002', '077']) {
        const script = [`umask ${umask}`, 'rm -rf deploy', 'mkdir deploy', ...lines].join('\n');
        await promisify(execFile)('sh', ['-ec', script], { cwd: scratch.path });
        assert.equal((await stat(join(scratch.path, 'deploy', 'holdfast.token'))).mode & 0o777, 0o644, script);
      }
    }
  });

  it('runs three nodes without root, with one place to write, for applications that know no names', async function () {
    if (!(await canRunContainers())) skip(this, 'requires permission to create Linux namespaces');
    const { services } = parse(await readFile(file, 'utf8'), { merge: true }) as { services: Record<string, Service> };
    await using engine = await Engine.start(Object.keys(services));
    const token = join(engine.directory, 'token');
    await writeFile(token, 'secret of the services\n');
    await chmod(token, 0o400);
    const [user] = engine.image.settings.user.split(':').map(Number);
    assert.ok(user !== undefined && user > 0, 'not root');
    const denied = engine.container('n1', { HOLDFAST_TOKEN_FILE: '/token' }, { '/token': token });
    await denied.start();
    assert.equal(await denied.ended(), 2);
    assert.match(denied.output, new RegExp(`/token: permission denied\\n +hint: .*chown ${user}`));
    await chown(token, user, user);
    const containers = new Map<Service, Container>();
    for (const [name, service] of Object.entries(services)) {
      const volume = join(engine.directory, name);
      await mkdir(volume, { mode: 0o700 });
      await chown(volume, user, user);
      const mounts = service.volumes.map((text) => [text.split(':')[1] ?? '', volume]);
      const env = Object.fromEntries(Object.entries(service.environment).map(([key, value]) => [key, `${value}`]));
      const all = { ...Object.fromEntries(mounts), '/run/secrets/token': token };
      containers.set(service, engine.container(name, env, all));
    }

    await Promise.all([...containers.values()].map((container) => container.start()));
    await Promise.all([...containers.values()].map((container) => container.served()));
    for (const [{ healthcheck }, container] of containers) {
      const [kind, ...words] = healthcheck.test;
      assert.equal(kind, 'CMD');
      await until('it is healthy', async () => (await container.execute(words)).code === 0, 60_000);
      assert.equal((await container.execute(engine.image.settings.health)).code, 0, 'by the image, too');
    }
    const [first] = containers.values();
    assert.match((await first?.execute(['touch', '/opt/holdfast/x']))?.stderr ?? '', /Read-only file system/);

    // As an application does through the published ports: the names that nodes tell lead nowhere there.
    const nodes = Object.keys(services).map((name) => `${engine.network.addressOf(name)}:7400`);
    const env = { HOLDFAST_NODE: nodes.join(','), HOLDFAST_TOKEN_FILE: token };
    const stored = await engine.runOutside([command, 'store', 'cart', '{"a":1}'], env);
    assert.equal(stored.code, 0, stored.stderr);
    const request = JSON.stringify('AUTH "secret of the services"\r\nEXISTS cart\r\n');
    const script = `net.connect(6379, '${engine.network.addressOf('n2')}').end(${request}).pipe(process.stdout)`;
    assert.equal((await engine.runOutside(['-e', script], {})).stdout, '+OK\r\n:1\r\n');

    const codes = await Promise.all([...containers.values()].map((container) => container.end('SIGTERM')));
    assert.deepEqual(codes, [0, 0, 0], 'process 1 hears the signal, and stops in order');
  });
});
