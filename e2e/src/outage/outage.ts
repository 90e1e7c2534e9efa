/** Web applications while all nodes are down, and in each `onUnavailable` mode while two of three are. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Client } from '@holdfast/client';
import { serveExpress } from '../../../packages/adapters/express-session/test/application.ts';
import { Browser } from '../../../test-kit/src/stores/browser.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { SecuredCluster } from '../access/secured-cluster.ts';
import type { NodeProcess } from '../cluster-process.ts';
import { markdownTable } from '../markdown-table.ts';
import { checkUnconfirmedTokens } from '../stores/unconfirmed-tokens.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { applications } from './applications.ts';
import { checkFullOutage } from './full-outage.ts';

/** What a logged-in visitor gets during an outage. */
const expected = { error: 'error', 'stale-read': 'ada', 'no-session': 'anonymous' } as const;

interface Site {
  readonly name: string;
  readonly mode: keyof typeof expected;
  readonly origin: string;
  readonly browser: Browser;
  /** The store's reports of its availability. */
  readonly events: boolean[];
}

export async function proveOutage(lengthS: number): Promise<void> {
  await using cluster = await SecuredCluster.create();
  await cluster.add(['--stale-read-grace', `${lengthS + 600}s`]);
  await cluster.add();
  await cluster.add();
  const restart = (node: NodeProcess): Promise<void> => node.start(['--token-file', cluster.last.tokenFile]);
  await checkFullOutage(cluster.processes, await cluster.createToken('all'), lengthS / 3);
  await checkModes(cluster, lengthS, restart);
  await checkUnconfirmedTokens(cluster, restart);
}

async function checkModes(
  cluster: SecuredCluster,
  lengthS: number,
  restart: (node: NodeProcess) => Promise<void>,
): Promise<void> {
  const victims = cluster.processes.nodes.slice(1);
  const token = await cluster.createToken('web', '--prefix', 'sess:');
  await using client = new Client({ nodes: victims.map(({ address }) => address), token });
  const sites = await openSites(client);
  for (const site of sites)
    await until(
      `a login at ${site.name}`,
      async () => (await visit(site, '/login/ada')) !== 'error' && (await visit(site)) === 'ada',
    );
  // The surviving node must have confirmed the new token.
  await using survivor = new Client({ nodes: cluster.processes.addresses.slice(0, 1), token, timeoutMs: 60_000 });
  await survivor.meta('sess:any');
  await survivor.close();
  await until('every store is available', async () => sites.every(({ events }) => events.at(-1) !== false));
  for (const { events } of sites) events.length = 0;

  await Promise.all(victims.map((node) => node.kill()));
  const rows = await Promise.all(sites.map((site) => visitDuringOutage(site, lengthS)));
  print(markdownTable([['store', 'response', 'requests', 'median ms', 'slowest ms'], ...rows], 2));

  const recoveries = sites.map((site) =>
    until(`${site.name} recovers`, async () => (await visit(site)) === 'ada' && site.events.at(-1)),
  );
  await Promise.all([...victims.map(restart), ...recoveries]);
  for (const site of sites) {
    await until(
      `${site.name} saves`,
      async () => (await visit(site, '/login/eve')) !== 'error' && (await visit(site)) === 'eve',
    );
    // On a busy machine, a request can time out after the recovery too.
    assertSpeed(site.events.join() === 'false,true', `${site.name} has reported ${site.events}`);
  }
  print(`each of ${sites.length} stores has reported one outage and one recovery, and kept its session`);
}

async function visitDuringOutage(site: Site, lengthS: number): Promise<string[]> {
  const { name, mode, events } = site;
  const untilMs = performance.now() + lengthS * 1_000;
  // The request that discovers the outage is already in flight.
  if (mode === 'no-session') assert.equal(await visit(site), 'error', name);
  const times: number[] = [];
  for (; performance.now() < untilMs; await sleep(200)) {
    const startMs = performance.now();
    const response = await visit(site);
    times.push(Math.round(performance.now() - startMs));
    if (response !== 'error') assert.equal(response, expected[mode], name);
    assertSpeed(response === expected[mode], `${name} failed ${Math.round(untilMs - startMs)} ms before the end`);
  }
  // Express has sent its status before it saves.
  if (!name.startsWith('express'))
    assert.equal(await visit({ browser: new Browser(site.origin) }, '/login/bob'), 'error', name);
  if (mode === 'stale-read') await until(`${name} reads`, async () => (await visit(site)) === 'ada', 30_000);
  assert.deepEqual(events, [false], name);
  times.sort((left, right) => left - right);
  return [name, expected[mode], ...[times.length, times[times.length >> 1], times.at(-1)].map(String)];
}

/** Returns the visitor's name, `anonymous` or `error`. */
async function visit({ browser }: Pick<Site, 'browser'>, path = '/'): Promise<string> {
  const { status, body } = await browser.get(path);
  return status >= 500 ? 'error' : ((body as { user?: string }).user ?? 'anonymous');
}

async function openSites(client: Client): Promise<Site[]> {
  const sites: Site[] = [];
  for (const framework of ['express', 'fastify', 'koa', 'hono', 'react-router']) {
    for (const mode of ['error', 'stale-read', 'no-session'] as const) {
      if (mode === 'no-session' && framework !== 'express') continue;
      const events: boolean[] = [];
      const onAvailability = (isAvailable: boolean) => events.push(isAvailable);
      // Every request is due for a touch, as it would be late in a long outage.
      const options = { client, prefix: 'sess:', timeoutMs: 3_000, touchAfterMs: 0, onAvailability };
      const listener =
        mode === 'no-session'
          ? serveExpress({ ...options, onUnavailable: mode })
          : await applications[framework]?.({ ...options, onUnavailable: mode });
      const origin = await listen(listener ?? assert.fail(framework));
      sites.push({ name: `${framework}, ${mode}`, mode, origin, browser: new Browser(origin), events });
    }
  }
  return sites;
}

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).unref();
  // Closing an idle connection could lose a request that is on its way.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
