/** A node and a proxy that require client certificates. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { Agent, get } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Redis, type RedisOptions } from 'ioredis';
import { until } from '../../packages/proxy/test/test-cluster.ts';
import { freePort } from '../../test-kit/src/free-port.ts';
import { TestCa, type TestCertificate } from '../../test-kit/src/own-certificate.ts';
import { isRedisInstalled } from '../../test-kit/src/redis-server.ts';
import { numberIn } from '../../test-kit/src/scraped-nodes.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { command } from '../src/cluster-process.ts';
import { Program } from '../src/program.ts';
import { ProxyProcess } from '../src/proxy-process.ts';

describe('client certificates', () => {
  const host = '127.0.0.1';
  const password = randomBytes(32).toString('hex');
  const [serverCa, clientCa] = [new TestCa('servers'), new TestCa('clients')];
  const trust = { ca: serverCa.cert, servername: 'localhost' };
  const valid = clientCa.issue('shop');
  const invalid: Partial<TestCertificate>[] = [{}, serverCa.issue('shop'), clientCa.issue('shop', 1_700_000_000_000)];
  const ports = { native: 0, http: 0, node: 0, sentinel: 0, proxy: 0 };
  let node: Program;
  let proxy: ProxyProcess;
  const directory = useTemporaryDirectory('suite', async () => {
    await Promise.all([node?.stop('SIGKILL'), proxy?.kill()]);
  });
  const file = (name: string): string => join(directory, name);

  before(async () => {
    const files = {
      ...serverCa.issue('localhost'),
      'client-ca': clientCa.cert,
      ca: serverCa.cert,
      shop: valid.cert + valid.key,
      password,
    };
    for (const [name, content] of Object.entries(files)) await writeFile(file(name), content, { mode: 0o600 });
    for (const name of ['native', 'http', 'node', 'sentinel'] as const) ports[name] = await freePort();
    const tls = (listener: string) =>
      ['cert', 'key', 'client-ca'].flatMap((name) => [`--${listener}-${name}`, file(name)]);
    const redis = [...tls('redis'), '--redis-idle-timeout', '5m'];
    node = new Program([
      ...[process.execPath, command, 'start', '--data', file('data'), '--listen', `${host}:${ports.native}`],
      ...['--token-file', file('password'), '--http', `${host}:${ports.http}`, ...tls('http')],
      ...['--redis', `${host}:${ports.node}`, '--redis-sentinel', `${host}:${ports.sentinel}`, ...redis],
    ]);
    await node.printed(/^ready /m, 60_000);
    proxy = await ProxyProcess.start([`${host}:${ports.native}`], [...redis, '--http', `${host}:0`]);
    ports.proxy = proxy.port;
  });

  async function request(path: string, agent = new Agent(trust), token = password) {
    const [response] = await once(
      get({ host, port: ports.http, path, agent, headers: { authorization: `Bearer ${token}` } }),
      'response',
    );
    return { status: response.statusCode, body: await text(response) };
  }

  async function failuresOf(name: keyof typeof ports): Promise<number | undefined> {
    const page =
      name === 'proxy' ? await (await fetch(`http://${proxy.http}/metrics`)).text() : (await request('/metrics')).body;
    const listener = name === 'node' || name === 'proxy' ? 'redis' : name;
    return numberIn(page, `holdfast_listener_tls_failures_total{listener="${listener}"}`);
  }

  function call(options: RedisOptions, ...words: [string, ...string[]]): Promise<unknown> {
    const redis = new Redis({ host, password, retryStrategy: null, enableReadyCheck: false, ...options });
    return redis
      .on('error', () => {})
      .call(...words)
      .finally(() => redis.disconnect());
  }

  for (const name of ['node', 'proxy', 'sentinel'] as const) {
    it(`are required by the ${name}, which counts refusals but not TCP probes`, async () => {
      const port = ports[name];
      await once(connect(port, host).end().resume(), 'close');
      for (const certificate of invalid)
        await assert.rejects(call({ port, tls: { ...trust, ...certificate } }, 'PING'));
      for (let count = 0; count < 40; count += 1) await assert.rejects(call({ port }, 'PING'));
      assert.equal(await call({ port, tls: { ...trust, ...valid } }, 'PING'), 'PONG');
      assert.equal(await failuresOf(name), 43);
      const logged = () =>
        (name === 'proxy' ? proxy : node).stderr
          .split('\n')
          .filter(
            (line) => line.includes('TLS connection failed') && line.includes('sentinel') === (name === 'sentinel'),
          );
      await until('each cause is logged', () => logged().length >= 4);
      assert.match(logged().join(), /no certificate.*refused.*CERT_HAS_EXPIRED.*does not use TLS/);
      assert.deepEqual(
        logged().map((line) => line.includes(host)),
        [true, true, true, true],
      );
    });
  }

  it('do not replace the token', async () => {
    for (const port of [ports.node, ports.proxy]) {
      const options = { port, tls: { ...trust, ...valid } };
      await assert.rejects(call({ ...options, password: '' }, 'GET', 'k'), /NOAUTH/);
      assert.deepEqual(await call(options, 'CONFIG', 'GET', 'timeout'), ['timeout', '300']);
    }
    assert.equal((await request('/v1/sessions', new Agent({ ...trust, ...valid }), 'wrong')).status, 401);
  });

  it('work with redis-cli', async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-cli');
    const options = ['--tls', '--cacert', file('ca'), '--cert', file('shop'), '--key', file('shop'), '-a', password];
    for (const port of [ports.node, ports.proxy]) {
      const { stdout } = await promisify(execFile)('redis-cli', [...options, '-p', `${port}`, 'SET', 'k', 'v']);
      assert.equal(stdout, 'OK\n');
    }
  });

  it('are required by HTTP, also in a resumed session or on a reused connection, but not for probes', async () => {
    for (const certificate of [...invalid, valid]) {
      for (const keepAlive of [false, true]) {
        const agent = new Agent({ ...trust, ...certificate, keepAlive });
        const statuses = [];
        for (const path of ['/v1/sessions', '/livez', '/']) statuses.push((await request(path, agent)).status);
        assert.deepEqual(statuses, certificate === valid ? [200, 200, 200] : [403, 200, 403]);
        await until('the node is ready', async () => (await request('/readyz', agent)).status === 200);
        agent.destroy();
      }
    }
    await assert.rejects(fetch(`http://${host}:${ports.http}/livez`));
    assert.equal(await failuresOf('http'), 13);
    assert.equal((await fetch(`http://${proxy.http}/livez`)).status, 200);
    await until('the proxy is ready', async () => (await fetch(`http://${proxy.http}/readyz`)).ok);
  });
});
