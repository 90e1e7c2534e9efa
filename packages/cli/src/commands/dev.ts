/** `dev`: runs a local cluster of real processes with a proxy, and stores a sample session. */

import { resolve } from 'node:path';
import type { TemporaryDirectory } from '@holdfast/backup';
import { storeCommand } from '@holdfast/protocol';
import type { Command } from 'commander';
import { DEFAULT_PORT, newCommand } from '../command.ts';
import { asTyped, shellWord } from '../command-name.ts';
import { exitAfter, exitCodes } from '../exit-codes.ts';
import type { Io, StopReason } from '../io.ts';
import { LocalCluster } from '../local-cluster.ts';
import { NodeFailed } from '../local-process.ts';
import { integerOption, pathOption, usageError } from '../parse.ts';

interface DevOptions {
  readonly nodes: number;
  readonly data?: string;
  readonly port: number;
  readonly redisPort: number;
  readonly proxyPort: number;
}

const PORT_MAX = 65_535;
const DEFAULT_REDIS_PORT = 6379;
/** By default, the nodes' Redis ports count upwards from 6379, so this port does not collide with them. */
const DEFAULT_PROXY_PORT = 6378;

export function devCommand(io: Io): Command {
  return newCommand(io, 'dev')
    .description(
      'Runs a local cluster and a Redis proxy for development, each node in its own process. Ctrl-C stops them all.',
    )
    .option('--nodes <n>', 'number of nodes', integerOption('--nodes', 1, 9), 3)
    .option('--data <dir>', 'data directory (default: a temporary directory, removed on exit)', pathOption('--data'))
    .option(
      '--port <port>',
      'port of the first node; the others use consecutive ports',
      integerOption('--port', 1, PORT_MAX),
      DEFAULT_PORT,
    )
    .option(
      '--redis-port <port>',
      'Redis port of the first node; the others use consecutive ports',
      integerOption('--redis-port', 1, PORT_MAX),
      DEFAULT_REDIS_PORT,
    )
    .option(
      '--proxy-port <port>',
      'Redis port of the proxy',
      integerOption('--proxy-port', 1, PORT_MAX),
      DEFAULT_PROXY_PORT,
    )
    .action((options: DevOptions) => runDev(io, options));
}

async function runDev(io: Io, { nodes, data, port, redisPort, proxyPort }: DevOptions): Promise<void> {
  for (const [option, first] of Object.entries({ '--port': port, '--redis-port': redisPort })) {
    const last = first + nodes - 1;
    if (last > PORT_MAX)
      throw usageError(`${nodes} nodes starting at port ${first} would need port ${last}`, `choose a lower ${option}`);
  }
  const stopRequested = new Promise<StopReason>((resolve) => io.onStop(resolve));
  const temporary = data === undefined ? await loadedDirectory() : undefined;
  const directory = temporary?.path ?? resolve(data ?? '');
  let stoppedBy: StopReason;
  const cluster = new LocalCluster(io, { nodes, directory, port, redisPort, proxyPort });
  try {
    const shown = bringUp(io, cluster).then(() => {
      io.onUserSignal(() => cluster.revive());
      printWhatNext(io, cluster, data === undefined ? undefined : directory);
    });
    // Avoid an unhandled rejection: a stop during startup rejects this promise when nothing awaits it any more.
    shown.catch(() => undefined);
    const outcome = await Promise.race([shown, stopRequested]);
    const reason = outcome ?? (await Promise.race([cluster.allEnded(), stopRequested]));
    if (reason === undefined) {
      throw new NodeFailed('all nodes exited', 'INTERNAL', '', exitCodes.unexpected);
    }
    io.stderr.write('stopping\n');
    stoppedBy = reason;
  } finally {
    await cluster.stop();
    await temporary?.remove();
  }
  exitAfter(stoppedBy);
}

async function loadedDirectory(): Promise<TemporaryDirectory> {
  return (await import('@holdfast/backup')).temporaryDirectory('holdfast-dev-');
}

/** Starts the nodes, and demonstrates replication by writing through the first and reading through the last. */
async function bringUp(io: Io, cluster: LocalCluster): Promise<void> {
  await cluster.start();
  await cluster.allVote();
  io.stdout.write('cluster ready\n');
  const first = cluster.nodes[0];
  const last = cluster.nodes.at(-1);
  if (first === undefined || last === undefined) return;
  const id = 'hello';
  const writer = await io.connect({ nodes: [first.address], timeoutMs: 10_000, token: undefined });
  const reader = await io.connect({ nodes: [last.address], timeoutMs: 10_000, token: undefined });
  try {
    const value = { greeting: 'Hello from Holdfast', at: new Date(io.nowMs()).toISOString() };
    await writer.execute<'store'>(storeCommand(id, writer.encodeValue(value), {}));
    io.stdout.write(`stored through ${first.name}: ${id} ${JSON.stringify(value)}\n`);
    const { data } = await reader.execute<'get'>({ type: 'get', id, stale: false });
    io.stdout.write(`read through ${last.name}:   ${id} ${JSON.stringify(reader.decodeValue(data))}\n`);
  } finally {
    await Promise.all([writer.close(), reader.close()]);
  }
}

function printWhatNext(io: Io, cluster: LocalCluster, keptDirectory: string | undefined): void {
  const last = cluster.nodes.at(-1);
  // List all nodes, so that `status` and `store` still work after the user has killed one.
  const node = ` --node ${cluster.nodes.map(({ address }) => address).join(',')}`;
  const end = keptDirectory === undefined ? 'its data is removed' : `the data stays in ${keptDirectory}`;
  const lines = [
    '',
    'Try, in another terminal:',
    ...[
      `  holdfast status${node}`,
      `  holdfast store user:42 '{"cart":["book"]}' --ttl 30m${node}`,
      `  holdfast get user:42 --node ${last?.address}`,
    ].map((line) => asTyped(line, io.env)),
    '',
    `Redis clients connect to any node: ${cluster.redisUrls.join(' ')}`,
    ...(cluster.dashboard === undefined ? [] : [`See it in a browser: ${cluster.dashboard}`]),
    '',
    `Applications should use the proxy, which hides node failures: redis://${cluster.proxy.redis}`,
    `  redis-cli -u redis://${cluster.proxy.redis} -r -1 -i 0.2 incr counter`,
    ...failureLines(cluster),
    '',
    `Ctrl-C stops the cluster; ${end}.`,
  ];
  io.stdout.write(`${lines.join('\n')}\n`);
}

/** Instructions for trying a node failure. Empty on Windows, and below three nodes, where a failure ends the quorum. */
function failureLines({ nodes, leaderFile, reviveCommand, lastDashboard }: LocalCluster): string[] {
  if (nodes.length < 3 || reviveCommand === undefined) return [];
  const leader = `$(cat ${shellWord(leaderFile)})`;
  return [
    'While it counts, fail one node at a time in a third terminal:',
    `  kill the leader:  kill -KILL ${leader}`,
    `  or freeze it:     kill -STOP ${leader}`,
    `  bring it back:    ${reviveCommand}`,
    ...(lastDashboard === undefined ? [] : [`Each node has a dashboard; watch from the last one: ${lastDashboard}`]),
  ];
}
