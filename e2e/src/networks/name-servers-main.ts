/** A name that the C library can resolve in spite of a faulty name server must work for Holdfast too. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isSmoke } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { type Isolated, isolated, OWN_ADDRESSES } from './isolation.ts';
import { proveLookups } from './lookups.ts';
import { NameServer } from './name-server.ts';
import { run, Site } from './site.ts';

const FAILING_SERVER = '10.77.0.253';
const GIVE_UP_MS = isSmoke ? 120_000 : 40_000;
const { only, clone } = integerOptions({}, ['only', 'clone']);
const scenarios = chosen('only', only, { lookups: proveLookups, restart: proveRestart });

await isolated(clone, async (sandbox) => {
  for (const [, prove] of scenarios) await prove(sandbox);
});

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
