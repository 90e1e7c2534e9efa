/** Applications that know nothing of Holdfast, and how each is started. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expressStores } from './express.ts';

const program = (name: string) => fileURLToPath(new URL(name, import.meta.url));

export interface Application {
  readonly name: string;
  /** A command that succeeds where the machine has what the application needs. */
  readonly needs: readonly string[];
  /** Gets `PORT` to listen on, `REDIS_URL`, and `LIFETIME_S` of a session in its environment. */
  readonly command: (port: number, redisPort: number, lifetimeS: number) => readonly string[];
}

/** Debian's own Python has Debian's packages; another may stand before it. */
const pythons = ['python3', '/usr/bin/python3'];
const pythonWith = (modules: string) => {
  const test = ['-c', `import ${modules}`];
  const python = pythons.find((name) => spawnSync(name, test).status === 0) ?? 'python3';
  return { python, needs: [python, ...test] };
};

const express: readonly Application[] = Object.keys(expressStores).map((name) => ({
  name: `Express, ${name}`,
  needs: [process.execPath, '--version'],
  command: () => [process.execPath, ...process.execArgv, program('express-main.ts'), name],
}));

function python(name: string, modules: string, file: string): Application {
  const { python: interpreter, needs } = pythonWith(modules);
  return { name, needs, command: () => [interpreter, program(`programs/${file}`)] };
}

export const applications: readonly Application[] = [
  ...express,
  python('Django, django-redis', 'django, django_redis', 'django_application.py'),
  python('Flask, Flask-Session', 'flask_session, redis', 'flask_application.py'),
  {
    name: 'PHP, php-redis with locks',
    needs: ['php', '-r', 'exit(extension_loaded("redis") ? 0 : 1);'],
    command: (port, redisPort, lifetimeS) => [
      'php',
      ...Object.entries({
        'session.save_handler': 'redis',
        'session.save_path': `tcp://127.0.0.1:${redisPort}`,
        'session.gc_maxlifetime': lifetimeS,
        'redis.session.locking_enabled': 1,
        // Whoever held a lock may have died.
        'redis.session.lock_expire': 5,
        'redis.session.lock_retries': 1_000,
        'redis.session.lock_wait_time': 20_000,
      }).flatMap(([name, value]) => ['-d', `${name}=${value}`]),
      ...['-S', `127.0.0.1:${port}`, program('programs/application.php')],
    ],
  },
  {
    name: 'Rack, redis-rack',
    needs: ['ruby', '-e', 'require "rack"; require "webrick"; require "redis-rack"'],
    command: (port) => ['rackup', '--host', '127.0.0.1', '--port', `${port}`, program('programs/application.ru')],
  },
];

export function isThere({ needs: [name = '', ...args] }: Application): boolean {
  return spawnSync(name, args).status === 0;
}
