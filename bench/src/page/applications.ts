/**
 * Pages of real applications, over HTTP. On Holdfast, they use this clone's package for logins. Valkey lacks the package's
 * commands, so there a page only reads its session.
 */
import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { install, PATH } from '../../../e2e/src/applications/install.ts';
import { Program } from '../../../e2e/src/program.ts';
import { type Site, timed } from './site.ts';
import { type Store, urlOf } from './stores.ts';
import { zones } from './zones.ts';

const READY_TIMEOUT_MS = 120_000;
const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

/** One process serves all zones, so that its code is compiled sooner. */
export function expressSite(store: Store): Promise<Site> {
  const urls = zones.map((zone) => urlOf(store, zone));
  const words = [process.execPath, ...process.execArgv, pathOf('express-main.ts'), store.kind, ...urls];
  return siteOf(store, [new Program(words)]);
}

/** Django's settings are global, so each zone has a process. */
export async function djangoSite(store: Store): Promise<Site> {
  await install(['python']);
  const env = { ...process.env, PATH, PYTHONPATH: pathOf('../../../integrations/python/src') };
  const words = ['python', '-B', pathOf('django_site.py'), store.kind];
  return siteOf(
    store,
    zones.map((zone) => new Program([...words, urlOf(store, zone)], { env })),
  );
}

/** @param programs Together they print a port for each zone. They serve `/login/USER/TTL_MS` and `/page`. */
async function siteOf(store: Store, programs: readonly Program[]): Promise<Site> {
  const agent = new Agent({ keepAlive: true });
  const dispose = async (): Promise<void> => {
    agent.destroy();
    await Promise.all(programs.map((program) => program.kill()));
  };
  const lines = await Promise.all(programs.map((program) => program.printed(/^ports (.*)\n/m, READY_TIMEOUT_MS))).catch(
    (error: unknown) => dispose().then(() => Promise.reject(error)),
  );
  const ports = lines.flatMap(([, listed = '']) => listed.split(' '));
  return {
    store,
    hasLogins: store.kind === 'holdfast',
    async logIn({ user, zone, ttlMs }) {
      const cookies = new Map<string, string>();
      const open = async (path: string): Promise<void> => {
        const headers = { cookie: [...cookies.values()].join('; ') };
        const request = get({ host: '127.0.0.1', port: ports[zone], path, agent, headers });
        const [response] = (await once(request, 'response')) as [IncomingMessage];
        const body = await text(response);
        if (body !== user) {
          const logs = programs.map(({ stderr }) => stderr).join('');
          throw new Error(`user ${user} got HTTP ${response.statusCode} with "${body.slice(0, 200)}"\n${logs}`);
        }
        for (const line of response.headers['set-cookie'] ?? [])
          cookies.set(line.split('=')[0] ?? '', line.split(';')[0] ?? '');
      };
      await open(`/login/${user}/${ttlMs}`);
      return () => timed(() => open('/page'));
    },
    [Symbol.asyncDispose]: dispose,
  };
}
