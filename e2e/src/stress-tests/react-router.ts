import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { Browser } from '../../../test-kit/src/stores/browser.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { pack } from '../adoption/install-methods.ts';
import { plainEnvironment } from '../adoption/run.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { buildApplication, reactRouterVersion } from '../react-router/application.ts';
import { print, seconds } from './output.ts';

const EXIT_TIMEOUT_MS = 15_000;

/** Starts a request that reads the session. @returns a function that lets it commit the field */
async function hold(browser: Browser, field: string): Promise<() => Promise<void>> {
  const response = browser.get(`/api/slow/${field}`);
  await until(`${field} is held`, async () => ((await browser.get('/api/held')).body as string[]).includes(field));
  return async () => {
    await browser.get(`/api/release/${field}`);
    const { status } = await response;
    if (status !== 200) throw new Error(`the request that sets ${field} failed with status ${status}`);
  };
}

/** @param fault runs while requests have read the session and not yet committed it */
async function race(origin: string, fault: () => Promise<void>): Promise<void> {
  const browser = new Browser(origin);
  const data = async () => (await browser.get('/api/data')).body;
  await browser.get('/api/login/ada');
  const [a, b, late] = await Promise.all([hold(browser, 'a'), hold(browser, 'b'), hold(browser, 'late')]);
  await fault();
  await Promise.all([a(), b()]);
  assert.deepEqual(await data(), { user: 'ada', a: 1, b: 1 });
  await browser.get('/api/logout');
  await late();
  // This browser keeps the cookie after a logout, as a thief would.
  assert.deepEqual(await data(), {});
}

async function rendersUser(origin: string): Promise<boolean> {
  const cookie = (await fetch(`${origin}/api/login/bob`)).headers.getSetCookie()[0]?.split(';')[0] ?? '';
  return (await (await fetch(origin, { headers: { cookie } })).text()).includes('Hello, bob');
}

export async function proveReactRouter(rounds: number): Promise<void> {
  await using cluster = await ClusterProcess.start(3);
  print(`installing and building React Router ${reactRouterVersion} on Node.js ${process.versions.node} …`);
  const folder = `${cluster.directory}/application`;
  const command = await buildApplication(folder, await pack(cluster.directory), cluster.addresses);
  const port = await freePort();
  const origin = `http://127.0.0.1:${port}`;
  const env = { ...plainEnvironment(), HOST: '127.0.0.1', PORT: `${port}` };
  await using server = new Program(command, { cwd: folder, env });
  await server.printed(/react-router-serve/);
  assert.ok(await rendersUser(origin), 'the page does not show the user');

  const killLeader = async () => (await until('a leader', () => cluster.leader())).kill();
  for (let round = 0; round < rounds; round += 1)
    await race(origin, round === rounds >> 1 ? killLeader : async () => {});
  print(`all ${rounds} rounds, one with a leader kill, kept both changes and the logout`);

  const startMs = performance.now();
  server.child.kill('SIGTERM');
  const how = await Promise.race([server.ended(), setTimeout(EXIT_TIMEOUT_MS, 'STILL RUNNING', { ref: false })]);
  print(`react-router-serve, ${seconds(performance.now() - startMs)} after SIGTERM: ${how}`);
  assert.equal(how, 'exit 0');
}
