/** The manual's line for a restart, `drain NAME --wait` on the node's own host, beside faults and on all hosts at once. */
import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { commandIn } from '../cluster-process.ts';
import { Mount } from '../mounts.ts';
import { print } from '../stress-tests/output.ts';
import type { Isolated } from './isolation.ts';
import { RedisSocket } from './redis-socket.ts';
import { from, Site, type SiteHost } from './site.ts';

const PATIENCE_MS = 60_000;
const DISK_BYTES = 96 * 1_048_576;
const MEMORY_BYTES = 512 * 1_048_576;
const ballast = fileURLToPath(new URL('ballast.cjs', import.meta.url));
const smallNodes = [
  'env',
  'HOLDFAST_LOG_KEEP_SIZE=1M',
  'HOLDFAST_DISK_RESERVE=12M',
  'HOLDFAST_MAX_MEMORY=512M',
  `NODE_OPTIONS=--require "${ballast}"`,
];

export async function proveDrainObstacles(sandbox: Isolated): Promise<void> {
  await using site = await Site.create(sandbox, { size: 3, through: smallNodes });
  const [n1, n2, n3] = [site.host('n1'), site.host('n2'), site.host('n3')];
  // The mounts end with the test's namespace.
  const mount = ({ node }: SiteHost) => Mount.tmpfs(node.dataDirectory, DISK_BYTES);
  const disks = await Promise.all([mount(n1), mount(n2), mount(n3)]);
  await site.start();
  const command = (...words: string[]) =>
    until(words.join(' '), async () => (await site.holdfastOn(n1, ...words)).code === 0, PATIENCE_MS);
  const doctorSays = (host: SiteHost, pattern: RegExp) =>
    until(
      `doctor says ${pattern}`,
      async () => pattern.test((await site.holdfastOn(host, 'doctor')).stdout),
      PATIENCE_MS,
    );

  /** One drain gives up and names the obstacle. Another goes on waiting, and is approved after `mend`. */
  const waitsFor = async (host: SiteHost, obstacle: RegExp, mend: () => Promise<unknown>): Promise<void> => {
    const waiting = site.holdfastOn(host, 'drain', host.name, '--wait');
    const refused = await site.holdfastOn(host, 'drain', host.name, '--wait-timeout', '8s');
    assert.notEqual(refused.code, 0, refused.stdout);
    assert.match(refused.stderr, obstacle);
    assert.equal(await Promise.race([waiting, sleep(0)]), undefined);
    await mend();
    const { code, stderr } = await waiting;
    assert.equal(code, 0, stderr);
    await host.node.stop();
    await using client = site.client(site.hosts, PATIENCE_MS);
    await client.store('written', { without: host.name });
    await site.start([host]);
    print(`waited, then approved: ${/^error: (.*)/m.exec(refused.stderr)?.[1]}`);
  };

  for (const [deaf, mute] of [
    [n2, n3],
    [n3, n2],
  ] as const) {
    await command('step-down', '--to', 'n1');
    await site.filter([deaf], `${from([mute])} drop`);
    await waitsFor(n1, /n[23] and n[23] cannot reach each other/, () => site.filter([deaf]));
  }

  await disks[2].fill(DISK_BYTES);
  await doctorSays(n3, /disk on n3 is (nearly )?full/);
  await waitsFor(n2, /n3 is low on disk space/, () => disks[2].free());

  await writeFile('/run/ballast-n3', `${Math.round(0.825 * MEMORY_BYTES)}`);
  await doctorSays(n3, /n3 uses 8\d% of its/);
  await waitsFor(n2, /n3 is low on memory/, () => writeFile('/run/ballast-n3', '0'));

  await command('step-down', '--to', 'n1');
  await site.filter([n3], `${from([n1, n2])} meta length > 1450 drop`);
  await site.filter([n1, n2], `${from([n3])} meta length > 1450 drop`);
  const isOutOfService = async (): Promise<boolean> => {
    using socket = new RedisSocket(n3.ip[4], 6379, site.token);
    await socket.send(`SET large ${'x'.repeat(4_000)}`).catch(() => {});
    return /MTU/.test(await (await fetch(`http://${n3.ip[4]}:8400/readyz`)).text());
  };
  await until('n3 leaves service', isOutOfService, PATIENCE_MS);
  // The report of n3 is itself too large to reach the other hosts, but it reaches this one.
  const { stderr } = await site.holdfast('drain', 'n2', '--node', n1.node.address, '--wait-timeout', '8s');
  assert.match(stderr, /n3 is out of service/);
  await waitsFor(n2, /n3 (is out of service|does not respond|is down)/, () => site.filter(site.hosts));

  await n2.node.stop();
  await waitsFor(n2, /^waiting: /m, () => site.start([n2]));

  await Promise.all(disks.map((disk) => disk.fill(DISK_BYTES)));
  await doctorSays(n1, /Too few voters have disk space/);
  for (const messages of await restartAll(site)) assert.match(messages, /warning: writes already fail/);
  print('with all disks full, every host restarted after a warning');
  await Promise.all(disks.map((disk) => disk.free()));

  await n2.node.kill();
  await disks[1][Symbol.asyncDispose]();
  await rm(n2.node.dataDirectory, { recursive: true });
  await site.start([n2]);
  const members: { nodeId: number; name: string }[] = JSON.parse(
    (await site.holdfastOn(n1, 'members', '--json')).stdout,
  ).items;
  const [lost, successor] = members.filter(({ name }) => name === 'n2');
  await command('promote', `${successor?.nodeId}`);
  await waitsFor(n2, /only 2 of 4 voters would be up; n2 \(id \d\) is down/, () =>
    command('remove', `${lost?.nodeId}`),
  );
}

/** @param previous a built clone of the previous release, from which the first round then upgrades */
export async function proveSimultaneousRestarts(
  sandbox: Isolated,
  rounds: number,
  previous: string | undefined,
): Promise<void> {
  await using site = await Site.create(sandbox, { size: 3 });
  await Promise.all(site.hosts.map(({ node }) => node.start([], commandIn(previous ?? sandbox.clone))));
  await using client = site.client(site.hosts, 5_000);
  const failures: unknown[] = [];
  let isOver = false;
  let count = 0;
  const writeAndRead = async (): Promise<void> => {
    await client.store('counted', ++count);
    assert.equal((await client.get('counted'))?.data, count);
  };
  const load = (async () => {
    for (; !isOver; await sleep(20)) await writeAndRead().catch((error: unknown) => failures.push(error));
  })();
  try {
    for (let round = 1; round <= rounds; round++) {
      const messages = (await restartAll(site)).join('');
      print(
        [
          `round ${round}: ${2 * count} requests, ${failures.length} failed`,
          ...new Set(messages.match(/^warning: .*/gm)),
        ].join('\n  '),
      );
    }
  } finally {
    isOver = true;
    await load;
  }
  assert.deepEqual(failures, []);
}

/** @returns the messages of each drain */
function restartAll(site: Site): Promise<string[]> {
  const down = new Set<string>();
  const restart = async (host: SiteHost): Promise<string> => {
    const { code, stderr } = await site.holdfastOn(host, 'drain', host.name, '--wait-timeout', '2m');
    assert.equal(code, 0, stderr);
    assert.deepEqual([...down], [], `${host.name} was approved while another voter was down`);
    down.add(host.name);
    await host.node.stop();
    await site.start([host]);
    down.delete(host.name);
    return stderr;
  };
  return Promise.all(site.hosts.map(restart));
}
