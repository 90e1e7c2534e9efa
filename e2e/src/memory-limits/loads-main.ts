/** Runs loads in a process of their own, so that they do not delay the well-behaved client. */
import { getPriority, setPriority } from 'node:os';
import type { NodePorts } from './limited-cluster.ts';
import { LoadContext } from './load-context.ts';
import { loads } from './loads.ts';

export interface LoadRequest {
  readonly names: readonly string[];
  readonly nodes: readonly NodePorts[];
  readonly seconds: number;
  /** Added to the scheduling priority of this process. */
  readonly nice: number;
}

process.on('disconnect', () => process.exit());
process.on('message', async ({ names, nodes, seconds, nice }: LoadRequest) => {
  setPriority(Math.min(19, getPriority() + nice));
  const context = new LoadContext(nodes, seconds);
  for (const name of names) void loads[name]?.(context);
  await context.wait();
  await context.close();
  process.send?.('done');
});
process.send?.('ready');
