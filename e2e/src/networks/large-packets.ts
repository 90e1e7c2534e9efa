import assert from 'node:assert/strict';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { print, seconds } from '../stress-tests/output.ts';
import type { Isolated } from './isolation.ts';
import { RedisSocket } from './redis-socket.ts';
import { from, Site, type SiteHost } from './site.ts';

const LARGE = 'iifname eth0 meta length > 1450 drop';
const PATIENCE_MS = 60_000;
const HOLD_MS = 15_000;

/** Packets over 1,450 bytes are dropped between one follower and its peers, and then between all nodes. */
export async function proveLargePackets(sandbox: Isolated): Promise<void> {
  await using site = await Site.create(sandbox, { size: 3 });
  await site.start();
  const { hosts } = site;
  await using client = site.client(hosts, PATIENCE_MS);
  const { leader } = await client.status();
  const follower = hosts.find(({ name }) => name !== leader) ?? assert.fail('there is no follower');
  const peers = hosts.filter((host) => host !== follower);
  const send = async ({ ip }: SiteHost, command: string): Promise<string> => {
    using socket = new RedisSocket(ip[4], 6379, site.token);
    return await socket.send(command).catch(() => 'no reply');
  };
  const write = (host: SiteHost): Promise<string> => send(host, `SET large ${'x'.repeat(4_000)}`);
  const isOut = async (host: SiteHost): Promise<boolean> => /not_ready/.test(await send(host, 'INFO health'));
  const finding = (through: SiteHost, pattern: RegExp): Promise<string> =>
    until(
      'doctor names the cause',
      async () => pattern.exec((await site.holdfast('doctor', '--node', `${through.ip[4]}:7400`)).stdout)?.[0],
      PATIENCE_MS,
    );
  let writers: readonly SiteHost[] = [follower];
  const load = hosts.map(async (host) => {
    while (writers.length > 0) await Promise.all([writers.includes(host) && write(host), sleep(200)]);
  });

  try {
    await Promise.all([
      site.filter([follower], `${from(peers)} ${LARGE}`),
      site.filter(peers, `${from([follower])} ${LARGE}`),
    ]);
    let sinceMs = performance.now();
    await until('the follower leaves service', () => isOut(follower), PATIENCE_MS);
    print(`${follower.name} left service after ${seconds(performance.now() - sinceMs)}`);
    for (const host of hosts) await finding(host, /Large packets are lost between/);
    for (const peer of peers) assert.equal(await write(peer), '+OK');
    for (const endMs = performance.now() + HOLD_MS; performance.now() < endMs; await sleep(250)) {
      assert.deepEqual(await Promise.all([follower, ...peers].map(isOut)), [true, false, false]);
    }
    assert.equal((await fetch(`http://${follower.ip[4]}:8400/readyz?probe=read`)).status, 503);
    print(await finding(site.host(leader ?? ''), /Large packets.*Out of service.*MTU.*/));

    await site.filter(hosts);
    sinceMs = performance.now();
    await until('the follower serves again', async () => (await write(follower)) === '+OK', PATIENCE_MS);
    print(`${follower.name} served again ${seconds(performance.now() - sinceMs)} after the fault`);

    writers = hosts;
    await site.filter(hosts, `${from(hosts)} ${LARGE}`);
    await finding(follower, /Large packets are lost among/);
    for (const endMs = performance.now() + HOLD_MS; performance.now() < endMs; await sleep(250)) {
      assert.deepEqual(await Promise.all(hosts.map(isOut)), [false, false, false]);
    }
    print('with the fault on every link, doctor named it and no node left service');
  } finally {
    writers = [];
    await site.filter(hosts);
    await Promise.all(load);
  }
}
