import { Redis } from 'ioredis';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { findProgram, type Scene, waitFor } from '../processes.ts';
import type { RunningSystem, System } from './system.ts';

const replicas = 2;

export const redis: System = {
  name: 'redis',
  program: findProgram('redis-server') === undefined ? 'valkey-server' : 'redis-server',
  start,
};

async function start(scene: Scene, program: string): Promise<RunningSystem> {
  const ports = await freePorts(1 + replicas);
  const primary = (await scene.peerAddress(`127.0.0.1:${ports[0]}`)).split(':');
  ports.forEach((port, index) => {
    scene.start(program, [
      ...['--port', `${port}`, '--bind', '127.0.0.1', '--dir', scene.directory, '--save', ''],
      ...['--appendonly', 'yes', '--appendfsync', 'always', '--appenddirname', `aof-${index + 1}`],
      ...['--repl-diskless-sync-delay', '0'],
      ...(index === 0 ? [] : ['--replicaof', ...primary]),
    ]);
  });
  const master = new Redis({ port: ports[0] ?? 0, host: '127.0.0.1', lazyConnect: false });
  // Before the server listens, ioredis reports every refused attempt; waitFor reports what matters.
  master.on('error', () => undefined);
  try {
    await waitFor('all replicas of Redis', 30_000, async () => {
      const info = await master.info('replication');
      return info.match(/state=online/g)?.length === replicas ? true : undefined;
    });
  } finally {
    master.disconnect();
  }
  // Replicas answer gets without asking the master, so every client uses the master.
  return {
    name: 'redis',
    addresses: [`127.0.0.1:${ports[0]}`],
    redisAddresses: [`127.0.0.1:${ports[0]}`],
    leader: async () => 0,
  };
}
