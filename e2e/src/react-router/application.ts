/** A React Router application that installs the packed file and uses the storage as its README shows. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../adoption/run.ts';

const readme = new URL('../../../packages/adapters/react-router/README.md', import.meta.url);

/** React Router 8 needs Node.js 22. */
export const reactRouterVersion = Number.parseInt(process.versions.node, 10) >= 22 ? '8.5.5' : '7.18.8';
const packages = [
  ...['react-router', '@react-router/dev', '@react-router/node', '@react-router/serve'].map(
    (name) => `${name}@${reactRouterVersion}`,
  ),
  ...['react@19', 'react-dom@19', 'isbot@5', 'vite@8'],
];

const viteConfig = `
import { reactRouter } from '@react-router/dev/vite';
export default { plugins: [reactRouter()] };
`;

const rootRoute = `
import { Outlet } from 'react-router';
export default () => <html><body><Outlet /></body></html>;
`;

const routes = `
import { index, route } from '@react-router/dev/routes';
export default [index('page.jsx'), route('api/:action/:name?', 'api.js')];
`;

const page = `
import { getSession } from './sessions.server.js';
export const loader = async ({ request }) => (await getSession(request.headers.get('Cookie'))).data;
export default ({ loaderData }) => <p>{'Hello, ' + (loaderData.user ?? 'nobody')}</p>;
`;

/** `slow/FIELD` reads the session and waits for `release/FIELD` before it commits. `held` lists those that wait. */
const api = `
import { commitSession, destroySession, getSession, regenerateSession } from './sessions.server.js';
const held = new Map();
const withCookie = (cookie) => Response.json({}, { headers: { 'Set-Cookie': cookie } });

export async function loader({ request, params: { action, name } }) {
  if (action === 'held') return Response.json([...held.keys()]);
  if (action === 'release') {
    held.get(name)();
    return Response.json(held.delete(name));
  }
  let session = await getSession(request.headers.get('Cookie'));
  if (action === 'data') return Response.json(session.data);
  if (action === 'logout') return withCookie(await destroySession(session));
  if (action === 'login') {
    session = await regenerateSession(session);
    session.set('user', name);
  } else {
    await new Promise((resolve) => held.set(name, resolve));
    session.set(name, 1);
  }
  return withCookie(await commitSession(session));
}
`;

/** @returns the command that serves the application from `folder` */
export async function buildApplication(folder: string, packed: string, nodes: readonly string[]): Promise<string[]> {
  const [, sessions = ''] = /```js\n(.*?)```/s.exec(await readFile(readme, 'utf8')) ?? [];
  const files = {
    'package.json': '{ "name": "application", "private": true, "type": "module" }\n',
    'vite.config.js': viteConfig,
    'app/root.jsx': rootRoute,
    'app/routes.js': routes,
    'app/page.jsx': page,
    'app/api.js': api,
    'app/sessions.server.js': sessions.replace(/nodes: \[.*?\]/, `nodes: ${JSON.stringify(nodes)}`),
  };
  await mkdir(join(folder, 'app'), { recursive: true });
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  await run(['npm', 'install', '--no-audit', '--no-fund', packed, ...packages], folder);
  const programs = join(folder, 'node_modules', '.bin');
  await run([join(programs, 'react-router'), 'build'], folder);
  return [process.execPath, join(programs, 'react-router-serve'), 'build/server/index.js'];
}
