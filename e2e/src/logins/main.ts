// npm run prove -- logins [--faults kill,drain,freeze] [--roles leader,follower]
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';
import type { NodeProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { print, seconds } from '../proofs/telling.ts';
import { sleep, until } from '../waiting.ts';
import { BalancedCluster } from './cluster.ts';
import { startIdentityProvider } from './identity-provider.ts';
import { installMediaWiki, MediaWiki, mediaWikiRoot } from './mediawiki.ts';
import { Oauth2Proxy } from './oauth2-proxy.ts';
import { documented } from './settings.ts';
import { type Site, type Tally, User } from './user.ts';

const proxyUsers = 8;
const wikiUsers = 4;
/** Longer than oauth2-proxy retries by default, so that it cannot wait for the node's return. */
const frozenMs = 15_000;
const downMs = 2_000;

interface Route {
  readonly name: string;
  readonly users: readonly User[];
  /** The documentation warns of logouts after this fault. */
  readonly limitation?: keyof typeof faults;
}

const faults = {
  async kill(node: NodeProcess): Promise<void> {
    await node.kill();
    await sleep(downMs);
    await node.start();
  },
  async drain(node: NodeProcess, cluster: BalancedCluster): Promise<void> {
    await cluster.drain(node);
    await sleep(downMs);
    await node.stop();
    await node.start();
  },
  async freeze(node: NodeProcess): Promise<void> {
    node.freeze();
    await sleep(frozenMs);
    node.thaw();
  },
};

/** The comma-separated subset of `all` that an option names. */
function chosen<T extends string>(option: string | undefined, all: readonly T[]): readonly T[] {
  const find = (word: string): T => all.find((one) => one === word) ?? assert.fail(`"${word}" is not one of ${all}`);
  return option?.split(',').map(find) ?? all;
}

async function main(): Promise<boolean> {
  const { values } = parseArgs({ options: { faults: { type: 'string' }, roles: { type: 'string' } } });
  const chosenFaults = chosen(values.faults, ['kill', 'drain', 'freeze']);
  const roles = chosen(values.roles, ['leader', 'follower']);
  const missing = missingPrograms();
  for (const command of missing) print(`first run: ${command}`);
  if (missing.length > 0) return false;
  using provider = await startIdentityProvider();
  await using cluster = await BalancedCluster.start();
  const routes: Route[] = [];
  try {
    await addRoutes(routes, cluster, provider.issuer);
    let isClean = await report('no fault', routes);
    for (const role of roles) {
      for (const fault of chosenFaults) {
        for (const [at, node] of cluster.nodes.entries()) {
          const next = cluster.nodes[(at + 1) % cluster.nodes.length] ?? node;
          await cluster.promote(role === 'leader' ? node : next);
          await cluster.settle();
          const title = `${fault} ${node.name}, ${await cluster.roleOf(node)}`;
          const eventsBefore = cluster.haproxyEvents.length;
          await faults[fault](node, cluster);
          await cluster.settle();
          const events = cluster.haproxyEvents.slice(eventsBefore).join(', ');
          isClean = (await report(`${title} (HAProxy: ${events})`, routes, fault)) && isClean;
        }
      }
    }
    return (await noticesLogouts(cluster, routes)) && isClean;
  } finally {
    const stopped = routes.flatMap(({ users }) => users.map((user) => user[Symbol.asyncDispose]()));
    await Promise.all([...stopped, ...Program.running.map((program) => program.kill())]);
  }
}

function missingPrograms(): string[] {
  const runs = (program: string, ...args: string[]): boolean => spawnSync(program, args).status === 0;
  const hasPhp = runs('php', '-r', 'new Redis(); new PDO("sqlite::memory:");');
  const debian = [
    ...(runs('haproxy', '-v') ? [] : ['haproxy']),
    ...(existsSync(mediaWikiRoot) && hasPhp ? [] : ['mediawiki', 'php-cli', 'php-redis', 'php-sqlite3']),
  ];
  const conda = 'micromamba create -p DIR -c conda-forge oauth2-proxy, and add DIR/bin to PATH';
  return [
    ...(debian.length > 0 ? [`apt-get install --no-install-recommends ${debian.join(' ')}`] : []),
    ...(runs('oauth2-proxy', '--version') ? [] : [conda]),
  ];
}

async function addRoutes(routes: Route[], { directory, replacements }: BalancedCluster, issuer: string): Promise<void> {
  const logIn = (sites: readonly Site[]): Promise<User[]> => Promise.all(sites.map((site) => User.logIn(site)));
  const proxy = async (marker: string): Promise<User[]> =>
    logIn(Array(proxyUsers).fill(await Oauth2Proxy.start(directory, issuer, documented(marker, replacements))));
  const settingsFile = await installMediaWiki(directory, documented('$wgSessionCacheType', replacements));
  const wiki: User[] = [];
  routes.push({ name: 'MediaWiki, HAProxy', users: wiki });
  // One by one, because SQLite has one writer.
  while (wiki.length < wikiUsers) wiki.push(await User.logIn(await MediaWiki.start(settingsFile)));
  routes.push({ name: 'oauth2-proxy, HAProxy', users: await proxy('redis_connection_url') });
  routes.push({ name: 'oauth2-proxy, Sentinel', users: await proxy('redis_use_sentinel'), limitation: 'freeze' });
}

/** Waits until every user has got a page that was requested after this call. */
async function tallies(routes: readonly Route[]): Promise<Tally[][]> {
  const wanted = routes.flatMap(({ users }) => users.map((user) => ({ user, pages: user.pagesTotal + 2 })));
  const isServed = async (): Promise<boolean> => wanted.every(({ user, pages }) => user.pagesTotal >= pages);
  await until('every user is served', isServed, 60_000).catch((error: Error) => {
    throw new Error(`${error.message}: ${wanted.flatMap(({ user }) => user.takeTally().errors.at(-1) ?? [])}`);
  });
  return routes.map(({ users }) => users.map((user) => user.takeTally()));
}

async function report(title: string, routes: readonly Route[], fault?: keyof typeof faults): Promise<boolean> {
  const all = await tallies(routes);
  print(title);
  const results = routes.map(({ name, limitation }, at) => {
    const users = all[at] ?? [];
    const loggedOut = users.filter(({ logouts }) => logouts > 0).length;
    const errors = users.flatMap((user) => user.errors);
    const pages = users.reduce((sum, user) => sum + user.pages, 0);
    const slowest = seconds(Math.max(...users.map(({ slowestMs }) => slowestMs)));
    const isClean = loggedOut + errors.length === 0;
    const isExcused = fault !== undefined && fault === limitation;
    const note = isClean ? '' : ` ${isExcused ? '(documented limitation)' : 'FAILED'} ${errors[0] ?? ''}`;
    print(
      `  ${name}: ${loggedOut} of ${users.length} logged out, ${errors.length} errors, ${pages} pages, slowest ${slowest}${note}`,
    );
    return isClean || isExcused;
  });
  return results.every(Boolean);
}

/** Shows that the logins are kept in the cluster, and that the users would have noticed their loss. */
async function noticesLogouts(cluster: BalancedCluster, routes: readonly Route[]): Promise<boolean> {
  await cluster.deleteSessions();
  const users = (await tallies(routes)).flat();
  const loggedOut = users.filter(({ logouts }) => logouts > 0).length;
  print(`control: FLUSHALL logs out ${loggedOut} of ${users.length} users`);
  return loggedOut === users.length;
}

const holds = await main();
print(holds ? 'holds' : 'DOES NOT HOLD');
process.exitCode = holds ? 0 : 1;
