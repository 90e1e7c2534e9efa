/** Records the Redis workload on real processes. */
import { connect, type Socket } from 'node:net';
import { Client } from '@holdfast/client';
import type { ObservedTransaction } from '../../../packages/linearizability/src/index.ts';
import { RespClient } from '../../../packages/simulation/src/redis/resp-client.ts';
import { Random } from '../../../packages/simulation/src/world/random.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { token } from './endpoint.ts';
import { RedisWorkload } from './redis-workload.ts';

const pauseMsMax = 10;

/** Deletes all keys, then runs the workload while `disturb` does. */
export async function recordTransactions(
  nodes: readonly { readonly host: string; readonly redis: number }[],
  addresses: readonly string[],
  seed: number,
  disturb: () => Promise<void>,
): Promise<readonly ObservedTransaction[]> {
  const random = new Random(seed, 'redis');
  const sockets: Socket[] = [];
  const open = ({ host, redis } = random.pick(nodes)): RespClient => {
    const socket = connect({ host, port: redis, noDelay: true }).setEncoding('latin1');
    const client = new RespClient((text) => socket.write(text));
    socket.on('data', (text: string) => client.onData(text));
    socket.on('error', () => {});
    socket.on('close', () => client.onClose());
    sockets.push(socket);
    // The commands behind it would only report NOAUTH.
    void client.send('AUTH', token).then((reply) => reply instanceof Error && console.error(`AUTH: ${reply.message}`));
    return client;
  };
  await using native = new Client({ nodes: addresses, token });
  const workload = new RedisWorkload(
    {
      nowMs: () => performance.now(),
      sleep,
      pause: () => sleep(random.between(0, pauseMsMax)),
      connect: open,
      withNative: (use) => use(native),
    },
    random,
  );
  try {
    // Through each address, so that all of them serve when the faults begin.
    for (const node of nodes)
      await until('an empty database', async () => (await open(node).send('FLUSHALL')) === 'OK');
    await Promise.all([workload.run(), disturb().finally(() => workload.stop())]);
    await workload.readAll();
    return workload.recorder.history;
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}
