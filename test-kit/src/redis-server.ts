/** A real redis-server, of Debian's package of that name. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { Redis } from 'ioredis';
import { freePort } from './free-port.ts';

/** Valkey installs a `redis-server` too, but is no reference for replies: it refuses hexadecimal scores, for example. */
export const isRedisInstalled = /^Redis server/.test(String(spawnSync('redis-server', ['--version']).stdout));

export interface RedisServer extends AsyncDisposable {
  readonly port: number;
  readonly redis: Redis;
}

export async function startRedisServer(...flags: readonly string[]): Promise<RedisServer> {
  return startRedisServerAt(await freePort(), ...flags);
}

export async function startRedisServerAt(port: number, ...flags: readonly string[]): Promise<RedisServer> {
  const all = ['--port', String(port), '--save', '', '--bind', '127.0.0.1', ...flags];
  const server: ChildProcess = spawn('redis-server', all, { stdio: 'ignore', env: { ...process.env, LC_ALL: 'C' } });
  // Wait for as long as the process runs, however slowly it starts.
  const retryStrategy = () => (server.exitCode === null && server.signalCode === null ? 20 : null);
  const redis = new Redis(port, '127.0.0.1', { retryStrategy, maxRetriesPerRequest: null });
  redis.on('error', () => {});
  await redis.ping();
  return {
    port,
    redis,
    async [Symbol.asyncDispose]() {
      redis.disconnect();
      server.kill();
      if (server.exitCode === null) await once(server, 'exit');
    },
  };
}
