import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { print } from '../stress-tests/output.ts';
import type { Isolated } from './isolation.ts';
import { RedisSocket } from './redis-socket.ts';
import { type Family, run, Site } from './site.ts';

const PATIENCE_MS = 90_000;

/** The listen addresses of the deployment files work on hosts with IPv6 only, with IPv4 only, and with both. */
export async function proveFamilies(sandbox: Isolated): Promise<void> {
  const listeners = await shippedListeners(sandbox.clone);
  for (const families of [[6], [4], [4, 6]] satisfies Family[][]) {
    await using site = await Site.create(sandbox, { size: 3, families, listeners });
    const timeout = sleep(PATIENCE_MS).then(() => assert.fail(`no cluster formed:\n${site.host('n1').node.stderr}`));
    await Promise.race([site.start(), timeout]);
    for (const { ip, inside } of site.hosts) {
      for (const address of families.map((family) => ip[family])) {
        assert.equal((await fetch(`http://${joinHostPort(address, 8400)}/livez`)).status, 200);
        using redis = new RedisSocket(address, 6379, site.token);
        assert.equal(await redis.send('SET key value'), '+OK');
        assert.doesNotMatch(await redis.send('CLIENT INFO'), /ffff/);
        using sentinel = new RedisSocket(address, 26379, site.token);
        assert.equal(await sentinel.send('PING'), '+PONG');
      }
      const probe = [process.execPath, `${sandbox.clone}/deploy/health.mjs`, 'livez'];
      await run([...inside, 'env', `HOLDFAST_HTTP=${listeners.HOLDFAST_HTTP}`, ...probe]);
    }
    for (const address of ['n1', ...families.map((family) => site.host('n1').ip[family])]) {
      const { code, stderr } = await site.holdfast('status', '--node', joinHostPort(address, 7400), '--timeout', '1m');
      assert.equal(code, 0, stderr);
    }
    // Scheduled backups and `--replace-lost` connect to the address that their node listens on.
    const own = await site.holdfastOn(
      site.host('n1'),
      'status',
      '--node',
      listeners.HOLDFAST_LISTEN ?? '',
      '--timeout',
      '1m',
    );
    assert.equal(own.code, 0, own.stderr);
    print(`IPv${families.join(' and IPv')}: the cluster formed, and every listener answered`);
  }

  await using site = await Site.create(sandbox, { size: 2, families: [6] });
  site.start().catch(() => {});
  const { node } = site.host('n1');
  for (const pattern of [/--listen 0\.0\.0\.0:7400 accepts only IPv4.*/, /waiting.*connection refused \(IPv6\).*/]) {
    print(await until(`n1 logs ${pattern}`, async () => pattern.exec(node.stderr)?.[0], PATIENCE_MS));
  }
}

function joinHostPort(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Every file that sets one of these variables must give it the same value. */
async function shippedListeners(clone: string): Promise<Record<string, string>> {
  const listeners: Record<string, string> = {};
  for (const file of ['Dockerfile', 'compose.yaml', 'holdfast.env', 'holdfast.service', 'kubernetes/holdfast.yaml']) {
    const text = await readFile(`${clone}/deploy/${file}`, 'utf8');
    const setting = /(HOLDFAST_(?:LISTEN|HTTP|REDIS|REDIS_SENTINEL))(?:=|: |\s+value: )"?([^\s"]+)/g;
    for (const [, variable = '', value = ''] of text.matchAll(setting)) {
      listeners[variable] ??= value;
      assert.equal(value, listeners[variable], `${variable} in ${file}`);
    }
  }
  assert.equal(Object.keys(listeners).length, 4);
  return listeners;
}
