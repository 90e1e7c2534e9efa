// Many clients in one process: node client-crowd-main.ts ADDRESS... Does what it is told, one thing at a time.
import { Client } from '@holdfast/client';
import { createHost } from '../../packages/transport/src/index.ts';
import { inParallel } from '../../test-kit/src/waiting.ts';

/** A client that is given a `host` connects through libp2p. */
export type Transport = 'direct' | 'libp2p';

export type Task =
  /** New clients, so many at a time, until each was served once. */
  | { readonly what: 'open'; readonly count: number; readonly atOnce: number; readonly transport: Transport }
  /** Every client stores a session. */
  | { readonly what: 'use' };

export interface Done {
  readonly tookMs: number;
  /** Of the processor, for this process. */
  readonly cpuMs: number;
}

const nodes = process.argv.slice(2);
const clients: Client[] = [];

/** One more client, which counts when it was served. */
async function open(transport: Transport): Promise<void> {
  const client = new Client({
    nodes,
    timeoutMs: 60_000,
    ...(transport === 'libp2p' && { host: await createHost({}) }),
  });
  clients.push(client);
  await client.get('nobody');
}

process.on('message', async (task: Task) => {
  const beganMs = performance.now();
  const before = process.cpuUsage();
  if (task.what === 'open') await inParallel(task.count, task.atOnce, () => open(task.transport));
  else await Promise.all(clients.map((client, at) => client.store(`${process.pid}-${at}`, at)));
  const { user, system } = process.cpuUsage(before);
  process.send?.({ tookMs: performance.now() - beganMs, cpuMs: (user + system) / 1_000 } satisfies Done);
});
process.send?.('ready');
