/** The same bulk calls with connect-redis and @keyv/redis, on one Valkey server that fsyncs every write. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { cache } from '../applications/install.ts';
import { Program } from '../program.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { expressSteps, keyvSteps, type Measure } from './bulk-steps.ts';

const BATCH_KEYS = 10_000;
const installed = join(cache, '../bulk-calls');
const valkey = join(installed, 'conda/bin/valkey-server');

/** Returns the times by store and call, such as `express clear`. */
export async function valkeyTimes(keys: string[], directory: string): Promise<Map<string, string>> {
  await install();
  const port = String(await freePort());
  const durable = ['--save', '', '--appendonly', 'yes', '--appendfsync', 'always', '--dir', directory];
  await using server = new Program([valkey, '--bind', '127.0.0.1', '--port', port, ...durable]);
  await server.printed(/Ready to accept connections/);
  const times = new Map<string, string>();
  const timed =
    (store: string): Measure =>
    async (call, _memory, run) => {
      const startMs = performance.now();
      const result = await run();
      times.set(`${store} ${call}`, seconds(performance.now() - startMs));
      return result;
    };
  const url = `redis://127.0.0.1:${port}`;
  const client = await createClient({ url }).connect();
  await expressSteps(new RedisStore({ client }) as never, keys, timed('express'))
    .catch(report)
    .finally(() => client.destroy());
  const { default: KeyvRedis } = createRequire(`${installed}/`)('@keyv/redis');
  const store = new KeyvRedis(url, { namespace: 'cache', throwOnErrors: true });
  // With 300,000 keys in one call, its `getMany` overflows the stack.
  for (const name of ['getMany', 'hasMany', 'deleteMany']) store[name] = inBatches(store[name].bind(store));
  await keyvSteps(store, keys, timed('keyv 5'))
    .catch(report)
    .finally(() => store.disconnect(true));
  return times;
}

function inBatches(call: (keys: string[]) => Promise<unknown>): (keys: string[]) => Promise<unknown[]> {
  return async (keys) => {
    const results: unknown[] = [];
    for (let at = 0; at < keys.length; at += BATCH_KEYS) results.push(await call(keys.slice(at, at + BATCH_KEYS)));
    return results.flat();
  };
}

/** A failure of another project's store leaves its remaining times empty. */
function report(error: unknown): void {
  print(`on Valkey: ${error}`);
}

async function install(): Promise<void> {
  const conda = ['--prefix', join(installed, 'conda'), '--override-channels', '--channel', 'conda-forge'];
  if (!existsSync(valkey))
    await new Program(['micromamba', 'create', '--yes', ...conda, 'valkey-server=9']).succeeded();
  if (existsSync(join(installed, 'node_modules/@keyv/redis'))) return;
  await new Program([
    'npm',
    'install',
    '--prefix',
    installed,
    '--ignore-scripts',
    '@keyv/redis@5.1.6',
    'keyv@5.6.0',
  ]).succeeded();
}
