/** Runs the manual's main examples against real node processes. Only addresses and data directories are changed. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { freePort, freePorts } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { ExampleProject, freeRange } from './example-project.ts';

/** The page's first code block in this language that contains `marker`. */
function example(page: string, language: 'sh' | 'js', marker = ''): string {
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8');
  const blocks = [...text.matchAll(/^```(\w*)\n(.*?)^```/gms)];
  const block = blocks.find(([, name, code]) => name === language && code?.includes(marker));
  return block?.[2] ?? assert.fail(`${page} has no ${language} example containing "${marker}"`);
}

function isInstalled(program: string): boolean {
  return spawnSync(program, ['--version']).error === undefined;
}

describe('the examples for a local cluster', () => {
  let project: ExampleProject;
  before(async () => {
    const [port, redisPort] = [await freeRange(), await freeRange()];
    const replacements = new Map([['127.0.0.1:8400', `127.0.0.1:${port + 1_000}`]]);
    for (const offset of [0, 1, 2]) {
      replacements.set(`127.0.0.1:${7400 + offset}`, `127.0.0.1:${port + offset}`);
      replacements.set(`-p ${6380 + offset}`, `-p ${redisPort + offset}`);
    }
    const proxyPort = await freePort();
    project = await ExampleProject.create(replacements);
    const dev = example('docs/install.md', 'sh', 'holdfast dev').trim();
    await project.start(
      `exec ${dev} --port ${port} --redis-port ${redisPort} --proxy-port ${proxyPort}`,
      /Ctrl-C stops/,
    );
  });
  after(() => project?.[Symbol.asyncDispose]());

  it('docs/install.md: redis-cli, curl and the CLI read writes made through another node', async function () {
    if (!['redis-cli', 'curl'].every(isInstalled)) skip(this, 'requires redis-cli and curl');
    const output = await project.run(example('docs/install.md', 'sh', 'greeting'));
    assert.match(output, /^OK\nhello\n.*"revision":\d+.*\n\{"cart":\["book"\]\}\n$/);
  });

  const programs = {
    'docs/using/client.md': /^\{ cart: \[ 'book' \] \}\ns1 \{ cart: \[ 'book' \], theme: 'dark', visits: 1 \}\n$/,
    'docs/using/events.md': /^create s1 undefined\ndelete s1 \{ cart: \[ 'book' \] \}\n$/,
  };
  for (const [page, expected] of Object.entries(programs)) {
    it(`${page}: the program prints the documented output and exits`, async () => {
      await project.write('example.mjs', example(page, 'js'));
      assert.match(await project.run('exec node example.mjs'), expected);
    });
  }

  it('docs/using/client.md: the transaction moves a coin', async () => {
    await project.write('example.mjs', example('docs/using/client.md', 'js', 'txn'));
    assert.equal(await project.run('exec node example.mjs'), 'true { coins: 1 }\n');
  });

  it('docs/using/web-sessions.md: one device logs its user out everywhere', async () => {
    const page = 'docs/using/web-sessions.md';
    const port = await freePort();
    const program = example(page, 'js')
      .replace(/nodes: .*\n *token: .*/, "nodes: ['127.0.0.1:7400'],")
      .replace(/const store = .*/, example(page, 'js', 'userLimit'))
      .replace('listen(3000)', `listen(${port}, '127.0.0.1', () => console.log('listening'))`);
    await project.write(
      'users.mjs',
      program + example(page, 'js', 'destroyByUser') + example(page, 'js', 'destroyDevice'),
    );
    const app = await project.start('exec node users.mjs', /listening/);
    const send = (method: string, path: string, cookie = '') =>
      fetch(`http://127.0.0.1:${port}${path}`, { method, headers: { cookie }, redirect: 'manual' });
    const logIn = async () => (await send('POST', '/login')).headers.getSetCookie()[0]?.split(';')[0];
    const visit = async (cookie?: string) => (await send('GET', '/', cookie)).text();
    const [phone, laptop] = [await logIn(), await logIn()];
    assert.deepEqual([await visit(phone), await visit(phone)], ['visit 1', 'visit 2']);
    const tablet = await logIn();
    const devices = (await (await send('GET', '/devices', tablet)).json()) as { id: string; isCurrent: boolean }[];
    const own = `/devices/${devices.find(({ isCurrent }) => isCurrent)?.id}`;
    const statuses = [(await send('DELETE', own)).status, (await send('DELETE', own, laptop)).status];
    assert.deepEqual([devices.length, statuses], [3, [404, 204]]);
    assert.equal((await send('POST', '/logout-everywhere', laptop)).status, 302);
    assert.equal(await visit(phone), 'visit 1');
    await app.stop();
  });
});

describe('the three-host walkthrough', () => {
  const page = 'docs/operating/other-deployments.md';

  it('bootstraps a cluster whose application keeps its session when a node stops', async function () {
    if (!isInstalled('openssl')) skip(this, 'requires openssl');
    const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const appPort = await freePort();
    const replacements = new Map(addresses.map((address, index) => [`10.0.0.${index + 1}:7400`, address]));
    replacements.set('127.0.0.1:7400', addresses.join());
    replacements.set('listen(3000)', `listen(${appPort}, '127.0.0.1', () => console.log('listening'))`);
    await using project = await ExampleProject.create(replacements);

    await project.run(example(page, 'sh', 'openssl rand'));
    const start = example(page, 'sh', 'holdfast start').replace('holdfast start', 'exec holdfast start');
    const [firstNode] = await Promise.all(
      addresses.map(async (address, index) => {
        const script = start
          .replace('NAME=n1', `NAME=n${index + 1}`)
          .replaceAll(/(0\.0\.0\.0|\$HOST):7400/g, address)
          .replace('$HOST:6379', `127.0.0.1:${await freePort()}`)
          .replace('./data', `./data${index}`);
        return project.start(script, /^ready /m);
      }),
    );
    assert.match(await project.run(example(page, 'sh', 'token create')), /leader/);

    await project.write('app.mjs', example('docs/using/web-sessions.md', 'js'));
    const app = await project.start('exec node app.mjs', /listening/);
    const url = `http://127.0.0.1:${appPort}`;
    const first = await fetch(url);
    assert.equal(await first.text(), 'visit 1');
    assert.ok(firstNode);
    await firstNode.stop();
    const cookie = first.headers.getSetCookie()[0]?.split(';')[0] ?? '';
    assert.equal(await (await fetch(url, { headers: { cookie } })).text(), 'visit 2');
    await app.stop();
    assert.equal(app.child.exitCode, 0);
  });
});
