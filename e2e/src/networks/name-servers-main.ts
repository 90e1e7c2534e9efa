/** A name that the C library can resolve in spite of a faulty name server must work for Holdfast too. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { assertSpeed, isSmoke } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { type Isolated, isolated, OWN_ADDRESSES } from './isolation.ts';
import { proveLookups } from './lookups.ts';
import { NameServer } from './name-server.ts';
import { run, Site } from './site.ts';

const FAILING_SERVER = '10.77.0.253';
const GIVE_UP_MS = isSmoke ? 120_000 : 40_000;
const { only, clone } = integerOptions({}, ['only', 'clone']);
const scenarios = chosen('only', only, {
  lookups: proveLookups,
  restart: proveRestart,
  'dns-lookup': compareWithDnsLookup,
});

await isolated(clone, async (sandbox) => {
  for (const [, prove] of scenarios) await prove(sandbox);
});

/** Shows why Holdfast does not simply call `dns.lookup`. */
async function compareWithDnsLookup(sandbox: Isolated): Promise<void> {
  const preload = fileURLToPath(new URL('system-resolver.cjs', import.meta.url));
  const ownMs = await timeMajority(sandbox, []);
  const systemMs = await timeMajority(sandbox, ['env', `NODE_OPTIONS=--require ${JSON.stringify(preload)}`]);
  print(`three of five restarted nodes served after ${seconds(ownMs)}, and with dns.lookup after ${seconds(systemMs)}`);
  assertSpeed(ownMs < systemMs, "the nodes must serve sooner with Holdfast's own lookups");
}

/** Restarts three of five nodes while the first name server is dead, and the second ignores the other two nodes' names. */
async function timeMajority(sandbox: Isolated, through: readonly string[]): Promise<number> {
  const useServers = (...servers: string[]): Promise<void> =>
    writeFile(join(sandbox.directory, 'resolv.conf'), `nameserver ${servers.join('\nnameserver ')}\nsearch test\n`);
  await useServers(OWN_ADDRESSES[4]);
  await using site = await Site.create(sandbox, { size: 5, through });
  const write = async (): Promise<void> => {
    await using client = site.client(site.hosts.slice(0, 3), 180_000);
    await client.store('probe', {});
  };
  await site.start();
  await write();
  await Promise.all(site.hosts.map(({ node }) => node.kill()));

  await run(['ip', 'address', 'add', `${FAILING_SERVER}/24`, 'dev', 'switch']);
  using _dead = await new NameServer(() => 'silent').start(FAILING_SERVER);
  for (const { name } of site.hosts.slice(3)) site.names.silent.add(name);
  await useServers(FAILING_SERVER, OWN_ADDRESSES[4]);
  const startedAtMs = performance.now();
  await Promise.all([site.start(site.hosts.slice(0, 3)), write()]);
  return performance.now() - startedAtMs;
}

/** Restarted nodes have no last known addresses to fall back on. */
async function proveRestart(sandbox: Isolated): Promise<void> {
  await using site = await Site.create(sandbox, { size: 3 });
  await site.start();
  {
    await using client = site.client(site.hosts, GIVE_UP_MS);
    await client.store('visits', { count: 0 });
  }
  await Promise.all(site.hosts.map(({ node }) => node.kill()));

  await run(['ip', 'address', 'add', `${FAILING_SERVER}/24`, 'dev', 'switch']);
  using _failing = await new NameServer(() => 'SERVFAIL', 400).start(FAILING_SERVER);
  const config = `nameserver ${FAILING_SERVER}\nnameserver ${OWN_ADDRESSES[4]}\nsearch other.test test\n`;
  await writeFile(join(sandbox.directory, 'resolv.conf'), config);
  const startedAtMs = performance.now();
  const writeThroughEach = async (): Promise<void> => {
    for (const [index, host] of site.hosts.entries()) {
      await using client = site.client([host], GIVE_UP_MS);
      assert.equal((await client.increment('visits', 'count'))?.value, index + 1);
    }
  };
  await Promise.all([site.start(), writeThroughEach()]);
  print(`with a failing first server, three restarted nodes served after ${seconds(performance.now() - startedAtMs)}`);
}
