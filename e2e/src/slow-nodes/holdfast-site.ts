/** The nodes of a `Site`, as operators and applications see them. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Client } from '@holdfast/client';
import type { Overview } from '../../../packages/protocol/src/index.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { commandIn } from '../cluster-process.ts';
import type { Site, SiteHost } from '../networks/site.ts';
import { Program } from '../program.ts';
import type { Route } from './scheduled-load.ts';

export function addressOf({ ip }: SiteHost): string {
  return `${ip[4]}:7400`;
}

/** Waits until there is a leader. */
export async function overviewOf(site: Site): Promise<Overview> {
  await using client = site.client(site.hosts, 30_000);
  return await until('there is a leader', async () => {
    const { overview } = await client.execute<'overview'>({ type: 'overview' });
    return overview.leader !== null && overview;
  });
}

export async function leaderOf(site: Site): Promise<SiteHost> {
  return site.host((await overviewOf(site)).leader ?? '');
}

/** The native client of a built clone. It is given one address, so it starts there, and learns the others. */
export async function nativeRoute(clone: string, address: string, token: string): Promise<Route> {
  const library: { Client: typeof Client } = await import(
    pathToFileURL(join(clone, 'packages/client/src/index.ts')).href
  );
  const client = new library.Client({ nodes: address, token });
  await client.get('first');
  return {
    name: 'native',
    write: (key, value) => client.store(key, value),
    read: (key) => client.get(key),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

/** The proxy of a built clone. */
export async function proxyRoute(clone: string, address: string, token: string): Promise<Route> {
  const port = await freePort();
  const words = [process.execPath, commandIn(clone), 'proxy', '--node', address, '--redis', `127.0.0.1:${port}`];
  const proxy = new Program(words);
  await proxy.printed(/^ready proxy/m);
  const route = await redisRoute('proxy', '127.0.0.1', port, token);
  return {
    ...route,
    async [Symbol.asyncDispose]() {
      await route[Symbol.asyncDispose]();
      await proxy.kill();
    },
  };
}

/** A pool that has one command in flight on each connection. */
export async function redisRoute(name: string, host: string, port: number, token: string): Promise<Route> {
  const idle: RespClient[] = [];
  const send = async (...command: readonly string[]): Promise<void> => {
    const commands = idle.length > 0 ? [command] : [['AUTH', token], command];
    const connection = idle.pop() ?? new RespClient(port, host);
    for (const reply of await connection.send(commands))
      if (String(reply).startsWith('-')) throw new Error(String(reply));
    idle.push(connection);
  };
  await send('GET', 'first');
  return {
    name,
    write: (key, value) => send('SET', key, value),
    read: (key) => send('GET', key),
    async [Symbol.asyncDispose]() {
      for (const connection of idle) connection[Symbol.dispose]();
    },
  };
}
