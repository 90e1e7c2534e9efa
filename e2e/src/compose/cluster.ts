/** What happens to the three nodes of the Compose file. Each scenario leaves them healthy. */
import assert from 'node:assert/strict';
import { REPOSITORY } from '../containers/images.ts';
import { Load, mixedStore, nativeStore, redisStore } from '../containers/load.ts';
import { block, replaced } from '../containers/page.ts';
import { nodes, type Project } from './project.ts';

const BACKUPS = '/var/lib/holdfast-backups';

/** @returns a summary */
type Scenario = (project: Project, load: Load) => Promise<string>;

/** Follows the page. @returns a load on the published ports, where the names that nodes advertise lead nowhere */
export async function up(project: Project): Promise<Load> {
  await project.run(block('Start the containers'));
  await project.addProxy();
  await project.compose('up --build --wait');
  const token = await project.compose('exec n1 holdfast token create web --role app');
  const native = nativeStore(['127.0.0.1:7400', '127.0.0.1:7401', '127.0.0.1:7402'], token);
  return new Load(mixedStore(redisStore('127.0.0.1', 6_379, token), native));
}

async function settings(project: Project, load: Load): Promise<string> {
  assert.equal(await project.compose('exec n1 id -u'), '1000');
  await assert.rejects(project.compose('exec n1 touch /opt/holdfast/x'), /Read-only file system/);
  await project.compose(`exec n1 sh -c 'echo {} | holdfast txn --file - --json'`);
  const template = `'{{join (slice .Config.Healthcheck.Test 1) " "}}'`;
  for (const node of nodes)
    await project.compose(`exec ${node} $(docker inspect --format ${template} ${REPOSITORY}:0.12.0)`);
  assert.match(await project.compose('logs n1'), /see it: .*needs --http-cert and --http-key/);
  assert.equal((await fetch('http://127.0.0.1:8400/readyz')).status, 200);

  await project.compose('exec n1 holdfast store cart 1');
  const direct = redisStore('127.0.0.1', 6_401, await project.run('cat deploy/holdfast.token'));
  assert.equal(await direct.del('cart').finally(direct.close), 1);
  return load.check();
}

function interruptLeader(command: string, exitCode: string): Scenario {
  return async (project, load) => {
    const leader = await project.leader();
    await project.compose(`${command} ${leader}`);
    assert.equal(await project.run(`docker wait holdfast-${leader}-1`), exitCode);
    await load.progress();
    await project.compose('up --wait');
    return load.check();
  };
}

/** Each node in turn comes back at another address, because another container has taken its own. */
async function addresses(project: Project, load: Load): Promise<string> {
  for (const node of nodes) {
    const address = () => project.inspect(node, '{{.NetworkSettings.Networks.holdfast_default.IPAddress}}');
    const before = await address();
    await project.compose(`stop ${node}`);
    await project.run(
      `docker run --detach --name not-${node} --network holdfast_default --no-healthcheck --entrypoint sleep ${REPOSITORY}:0.12.0 1h`,
    );
    await project.compose('up --wait');
    assert.notEqual(await address(), before);
    await load.progress();
  }
  await project.run('docker rm --force --volumes not-n1 not-n2 not-n3');
  return load.check();
}

/** The image stays the same here, so Compose must be told to replace the containers. */
async function upgrade(project: Project, load: Load): Promise<string> {
  const before = await project.inspect('n1', '{{.Id}}');
  await project.run(replaced(block('Upgrade the containers'), 'up --wait', 'up --wait --force-recreate'));
  assert.notEqual(await project.inspect('n1', '{{.Id}}'), before, 'the loop ended before the last node');
  return load.check();
}

async function down(project: Project, load: Load): Promise<string> {
  const copies = block('Copy backups out and in') + block('Copy backups out and in', 1);
  assert.match(await project.run(`${copies}ls first; rm -r first`), /0001\.manifest/);
  assert.equal(await project.compose(`exec n1 find /var/lib/holdfast ${BACKUPS} -perm /007`), '');
  await load.check();
  await project.compose('stop');
  for (const service of [...nodes, 'proxy']) assert.equal(await project.inspect(service, '{{.State.ExitCode}}'), '0');
  await project.compose('down');
  assert.doesNotMatch(await project.run('docker volume ls --quiet'), /^(?!holdfast_)/m, 'a volume is abandoned');
  await project.compose('up --wait');
  await project.compose(`exec n2 holdfast backup verify ${BACKUPS}/first`);
  return load.check({ mayFail: true });
}

export const clusterScenarios: Readonly<Record<string, Scenario>> = {
  settings,
  stop: interruptLeader('stop', '0'),
  kill: interruptLeader('kill', '137'),
  addresses,
  upgrade,
  down,
};
