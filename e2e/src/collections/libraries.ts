/** Unmodified libraries that keep lists and sorted sets in Redis. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { connect, exclusion, rateLimit, type Scenario, type ScenarioContext, three } from './scenario.ts';

const npmPackages = [
  'redis-sessions@4.0.0',
  'koa@3.3.0',
  'koa-ratelimit@6.0.0',
  'redis-semaphore@5.8.0',
  'ioredis@5.11.1',
];
export const debianPackages = ['php-cli', 'php-redis', 'php-symfony-lock', 'python3-limits', 'python3-redis'];
const python = '/usr/bin/python3';
const hourMs = 3_600_000;

type Load = ReturnType<typeof createRequire>;

/** The npm packages go into `directory`, so that they are no dependencies of this repository. */
export function installLibraries(directory: string): Load {
  execFileSync('npm', [
    'install',
    '--prefix',
    directory,
    '--ignore-scripts',
    '--no-audit',
    '--prefer-offline',
    ...npmPackages,
  ]);
  return createRequire(join(directory, 'package.json'));
}

export function libraries(context: ScenarioContext, load: Load): Record<string, Scenario> {
  return {
    'redis-sessions': redisSessions(context, load),
    'koa-ratelimit': rateLimit(three(() => koaApplication(context, load))),
    'redis-semaphore': exclusion(
      2,
      three(() => {
        const [redis, { Semaphore }] = [connect(context), load('redis-semaphore')];
        return (name) =>
          new Semaphore(redis, name, 2, { lockTimeout: hourMs, refreshInterval: 0, acquireAttemptsLimit: 1 });
      }),
    ),
    'Symfony Lock': exclusion(
      1,
      three(() => {
        const query = startProgram(context, 'php', 'symfony_lock.php');
        return (name) => ({ tryAcquire: () => query(`acquire ${name}`), release: () => query(`release ${name}`) });
      }),
    ),
    'Python limits': rateLimit(three(() => startProgram(context, python, 'moving_window.py'))),
  };
}

function redisSessions({ port, onEnd }: ScenarioContext, load: Load): Scenario {
  const [a, b, c] = three(() => {
    const sessions = new (load('redis-sessions').default)({ port, wipe: 0 });
    // Without a listener, node-redis ends the process at any disconnect.
    sessions.redis.on('error', () => {});
    onEnd(() => sessions.quit());
    return sessions;
  });
  return async (app) => {
    const login = { app, id: 'ada', ip: '127.0.0.1' };
    const [kept, ended] = [await a.create({ ...login }), await b.create({ ...login })];
    await c.set({ app, ...kept, d: { cart: 3 } });
    await a.kill({ app, ...ended });
    return async () => {
      assert.deepEqual((await b.get({ app, ...kept })).d, { cart: 3 });
      assert.equal(await c.get({ app, ...ended }), null);
      assert.deepEqual(await a.activity({ app, deltaTime: 3_600 }), { activity: 1 });
      assert.equal((await b.soapp({ app, deltaTime: 3_600 })).sessions.length, 1);
      assert.deepEqual(await c.killall({ app }), { kill: 1 });
      assert.deepEqual(await a.soid({ app, id: 'ada' }), { sessions: [] });
    };
  };
}

function koaApplication(context: ScenarioContext, load: Load): (name: string) => Promise<boolean> {
  const id = ({ path }: { readonly path: string }): string => path;
  const server = new (load('koa'))()
    .on('error', () => {})
    .use(load('koa-ratelimit')({ driver: 'redis', db: connect(context), duration: hourMs, max: 3, id }))
    .use((response: object) => Object.assign(response, { body: 'ok' }))
    .listen(0, '127.0.0.1');
  const listening = once(server, 'listening');
  context.onEnd(() => server.close());
  return async (name) => {
    // The library counts requests within one millisecond as one.
    await Promise.all([listening, sleep(2)]);
    const response = await fetch(`http://127.0.0.1:${server.address().port}/${name}`);
    const text = await response.text();
    if (response.status !== 200 && response.status !== 429) throw new Error(text);
    return response.ok;
  };
}

function startProgram(
  { port, onEnd }: ScenarioContext,
  interpreter: string,
  file: string,
): (line: string) => Promise<boolean> {
  const path = fileURLToPath(new URL(`programs/${file}`, import.meta.url));
  const child = spawn(interpreter, [path, String(port)], { stdio: ['pipe', 'pipe', 'inherit'] });
  const replies = createInterface(child.stdout)[Symbol.asyncIterator]();
  onEnd(() => child.kill());
  return async (line) => {
    child.stdin.write(`${line}\n`);
    const { value = `${file} has exited` } = await replies.next();
    if (value !== '0' && value !== '1') throw new Error(value);
    return value === '1';
  };
}
