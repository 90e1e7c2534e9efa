import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ownCertificate } from '../../../test-kit/src/own-certificate.ts';
import { hasPromtool } from '../../../test-kit/src/promtool.ts';
import { numberIn, scrape } from '../../../test-kit/src/scraped-nodes.ts';
import { rulesFile, Scrapes } from '../../../test-kit/src/scrapes.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { type ProxyConfig, startProxy } from '../src/index.ts';
import { until, useCluster } from './test-cluster.ts';

const listen = '127.0.0.1:0';

async function start(config: Pick<ProxyConfig, 'nodes'> & Partial<ProxyConfig>) {
  const proxy = await startProxy({ redis: { listen }, http: listen, log: () => {}, memoryBytesMax: 0, ...config });
  return { ...proxy, port: Number(proxy.redis.split(':')[1]), [Symbol.asyncDispose]: proxy.stop };
}

describe('the monitoring of proxies', () => {
  const cluster = useCluster(1, ({ rootSecret }) => ({ token: Buffer.from(rootSecret), http: { listen } }));
  const logIn = (port: number, password: string) => cluster.direct({ port }).auth(password).catch(String);

  it('counts each proxy once at a node, however many tokens it uses, and only while it is connected', async () => {
    const counts = async () => [
      numberIn(await scrape(cluster.servers[0]?.node.http), 'holdfast_connected_proxies'),
      (await cluster.root.execute<'overview'>({ type: 'overview' })).overview.nodes[0]?.proxies,
    ];
    const tokens = [await cluster.createToken('web'), await cluster.createToken('shop')];
    {
      await using first = await start({ nodes: cluster.addresses });
      await using second = await start({ nodes: cluster.addresses });
      for (const { port } of [first, second]) for (const token of tokens) assert.equal(await logIn(port, token), 'OK');
      assert.deepEqual(await counts(), [2, 2]);
    }
    await until('none is counted', async () => (await counts()).every((count) => count === 0));
  });

  it("shows a proxy's ignored settings in the health checks, while they last", async () => {
    const findings = async () => {
      const { verdict } = (await cluster.root.execute<'overview'>({ type: 'overview' })).overview;
      return verdict.findings.filter(({ code }) => code === 'setting-ignored').map(({ text }) => text);
    };
    let problems = ['X\u001b is ignored'];
    await using proxy = await start({ nodes: cluster.addresses, ignoredSettings: () => problems });
    for (const name of ['one', 'two']) await logIn(proxy.port, await cluster.createToken(name));
    await until('it is reported', async () => (await findings()).length > 0);
    assert.deepEqual(await findings(), [
      'On the proxy at 127.0.0.1, X? is ignored. Restart once the setting is correct.',
    ]);
    problems = [];
    await until('it is withdrawn', async () => (await findings()).length === 0);
  });

  it('names unsupported commands in the log, the metrics and the health checks, which omit probes', async () => {
    const logged: unknown[] = [];
    await using proxy = await start({
      nodes: cluster.addresses,
      log: (_level, _message, fields) => void (fields?.command && logged.push([fields.command, fields.token])),
    });
    const redis = cluster.direct({ port: proxy.port, password: await cluster.createToken('jobs') });
    const probes = ['LATENCY LATEST', 'SENTINEL MASTERS', 'COMMAND DOCS', 'CLUSTER SLOTS'];
    for (const line of ['XDELEX s', 'xdelex s', 'WAITAOF 0 0 0', 'CLIENT PAUSE 10', 'swordfish', ...probes])
      await assert.rejects(redis.call(...(line.split(' ') as [string])));
    await assert.rejects(redis.eval("redis.call('LCS', 'p')", 0));
    await assert.rejects(redis.eval("redis.call('MEMORY', 'PURGE')", 0));
    assert.equal(await redis.eval("redis.pcall('HEXPIRE', 'h') return 1", 0), 1);
    await assert.rejects(cluster.direct({ password: cluster.rootSecret }).call('GEOADD', 'g'));
    assert.deepEqual(
      logged,
      ['XDELEX', 'WAITAOF', 'CLIENT PAUSE', 'OTHER', ...probes.slice(0, 3)].map((name) => [name, 'jobs']),
    );
    await until('the check names them', async () => {
      const { checks } = (await cluster.root.execute<'overview'>({ type: 'overview' })).overview;
      return JSON.stringify(checks ?? []).includes(
        'sent CLIENT PAUSE, GEOADD, HEXPIRE, LCS, MEMORY PURGE, a command of unknown name, WAITAOF and XDELEX,',
      );
    });
    const countsAt = async (address: string | undefined, ...names: string[]) => {
      const page = await scrape(address);
      return names.map((name) => numberIn(page, `holdfast_redis_unsupported_commands_total{command="${name}"}`));
    };
    assert.deepEqual(await countsAt(proxy.http, 'xdelex', 'waitaof', 'other'), [2, 1, 1]);
    assert.deepEqual(await countsAt(cluster.servers[0]?.node.http, 'xdelex', 'geoadd', 'hexpire'), [0, 1, 1]);
    redis.disconnect();
  });

  it('logs and counts subscriptions to keyspace events that are never sent', async () => {
    const logged: string[] = [];
    await using proxy = await start({
      nodes: cluster.addresses,
      log: (_level, message) => void logged.push(...(/keyspace event (\w+)/.exec(message)?.slice(1) ?? [])),
    });
    const redis = cluster.direct({ port: proxy.port, password: await cluster.createToken('listener') });
    await redis.subscribe('__keyevent@0__:hset', '__keyevent@0__:expired', '__keyspace@0__:sadd');
    await redis.psubscribe('__keyevent@*:hset', '__keyevent@*__:z*', '__keyevent@*__:expire*', '__key*__:*');
    assert.deepEqual(logged, ['hset', 'zadd']);
    assert.equal(numberIn(await scrape(proxy.http), 'holdfast_redis_unsupported_subscriptions_total{event="hset"}'), 2);
    redis.disconnect();
  });

  it('lets an application ask for notifications that are on, and change none', async () => {
    await using proxy = await start({ nodes: cluster.addresses });
    const redis = cluster.direct({ port: proxy.port, password: await cluster.createToken('reflex') });
    const set = (...rest: string[]) => redis.call('CONFIG', 'SET', 'notify-keyspace-events', ...rest);
    for (const flags of ['K$sgxe', 'Egx', 'KEA']) assert.equal(await set(flags), 'OK');
    for (const rest of [[''], ['En'], ['?'], ['Ex', 'timeout', '1']]) await assert.rejects(set(...rest), /NOPERM/);
    assert.deepEqual(await redis.config('GET', 'notify*'), ['notify-keyspace-events', 'AKE']);
    redis.disconnect();
  });

  it('numbers the slow log consecutively, and names the key and database of a batch', async () => {
    await using proxy = await start({ nodes: cluster.addresses });
    const password = await cluster.createToken('reports', { role: 'app', prefix: 'report:', db: 3 });
    const redis = cluster.direct({ port: proxy.port, password, db: 3 });
    const read = async (count: number) => (await redis.slowlog('GET', count)) as [number, number, number, string[]][];
    const large = 'x'.repeat(300_000);
    for (let count = 0; count < 3; count += 1) await redis.hset('report:monthly', 'body', large);
    const [newest] = await read(1);
    assert.ok(newest !== undefined && newest[0] >= 2);
    await redis.hget('report:monthly', 'body');
    const entries = (await read(-1)).reverse();
    assert.deepEqual(
      entries.map(([id]) => id),
      [...entries.keys()],
    );
    assert.deepEqual(entries[newest[0]], newest);
    const lines = entries.map(([, , , args]) => args.join(' ')).join('\n');
    for (const command of ['HSET', 'HGET']) assert.match(lines, new RegExp(`^${command} report:.* db=3 `, 'm'));
    redis.disconnect();
  });

  it('reports the limit of connections in CONFIG GET as in INFO', async () => {
    await using proxy = await start({ nodes: cluster.addresses });
    const redis = cluster.direct({ port: proxy.port, password: cluster.rootSecret });
    const [, max] = /maxclients:([1-9]\d*)/.exec(await redis.info('clients')) ?? [];
    assert.deepEqual(await redis.config('GET', 'maxclients'), ['maxclients', max]);
    redis.disconnect();
  });

  it('exports what the alerts and the Grafana panels use, and the expiry of its certificate', async () => {
    await using scratch = await temporaryDirectory();
    const files = { certificateFile: join(scratch.path, 'cert'), keyFile: join(scratch.path, 'key') };
    const { cert, key } = ownCertificate('localhost', 1_700_000_000_000);
    await Promise.all([writeFile(files.certificateFile, cert), writeFile(files.keyFile, key)]);
    await using proxy = await start({ nodes: cluster.addresses, redis: { listen, ...files } });
    const page = await scrape(proxy.http);
    assert.equal(numberIn(page, 'holdfast_certificate_not_after_timestamp_seconds{listener="redis"}'), 1_700_003_600);
    const panels = await readFile(new URL('../../../deploy/grafana/holdfast.json', import.meta.url), 'utf8');
    const shown = panels.match(/(holdfast|process)_\w+(?=\{job=~\\"\$proxy_job)/g) ?? [];
    const watched = (await readFile(rulesFile, 'utf8')).match(/holdfast_proxy_\w+/g) ?? [];
    assert.ok(shown.length > 10 && watched.length > 3);
    for (const name of [...shown, ...watched]) assert.ok(page.includes(`# TYPE ${name} `), name);
  });

  it('alerts for a proxy with wrong node addresses, and for one whose application has a wrong token', async function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
    await using good = await start({ nodes: cluster.addresses });
    await using refusing = await start({ nodes: cluster.addresses });
    await using lost = await start({ nodes: [`127.0.0.1:${await freePort()}`] });
    const scrapes = new Scrapes(30);
    const pass = async () =>
      scrapes.add(
        {
          node: 'holdfast_has_leader 1',
          good: await scrape(good.http),
          refusing: await scrape(refusing.http),
          lost: await scrape(lost.http),
        },
        (instance) => (instance === 'node' ? 'holdfast' : 'holdfast-proxy'),
      );
    for (let seconds = 0; seconds <= 240; seconds += 30) {
      assert.equal(await logIn(good.port, cluster.rootSecret), 'OK');
      assert.match(await logIn(refusing.port, 'wrong'), /WRONGPASS/);
      if (seconds === 180) assert.match(await logIn(lost.port, cluster.rootSecret), /LOADING/);
      await pass();
    }
    const difference = scrapes.difference([
      ['HoldfastProxyNotServing', { instance: 'lost' }],
      ['HoldfastProxyPasswordsRefused', { instance: 'refusing' }],
    ]);
    assert.equal(difference, undefined);
  });
});
