/** `dev`: runs a local cluster of real processes with a proxy, and stores a sample session. */

import { resolve } from 'node:path';
import type { TemporaryDirectory } from '@holdfast/backup';
import { storeCommand } from '@holdfast/protocol';
import type { Command } from 'commander';
import { DEFAULT_PORT, newCommand } from '../command.ts';
import { aliasOf, asTyped, shellWord } from '../command-name.ts';
import { exitAfter, exitCodes } from '../exit-codes.ts';
import type { Io, StopReason } from '../io.ts';
import { LocalCluster, type LocalClusterOptions } from '../local-cluster.ts';
import { NodeFailed } from '../local-process.ts';
import { integerOption, pathOption, usageError } from '../parse.ts';

interface DevOptions {
  readonly nodes: number;
  readonly data?: string;
  readonly port: number;
  readonly httpPort?: number;
  readonly redisPort?: number;
  readonly proxyPort?: number;
}

const PORT_MAX = 65_535;
const STANDARD_REDIS_PORT = 6379;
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
      '--http-port <port>',
      'HTTP port of the first node; the others use consecutive ports (default: --port + 1000)',
      integerOption('--http-port', 1, PORT_MAX),
    )
    .option(
      '--redis-port <port>',
      'Redis port of the first node; the others use consecutive ports (default: 6380, or 6379 with --proxy-port)',
      integerOption('--redis-port', 1, PORT_MAX),
    )
    .option(
      '--proxy-port <port>',
      'Redis port of the proxy (default: 6379 and 6378, or only 6378 with --redis-port)',
      integerOption('--proxy-port', 1, PORT_MAX),
    )
    .action((options: DevOptions) => runDev(io, options));
}

/** Unless the user chooses ports, a proxy takes the one that applications use by default, so that they survive a failover. */
function redisPortsOf({ redisPort, proxyPort }: DevOptions): Pick<LocalClusterOptions, 'redisPort' | 'proxyPorts'> {
  if (redisPort === undefined && proxyPort === undefined)
    return { redisPort: STANDARD_REDIS_PORT + 1, proxyPorts: [STANDARD_REDIS_PORT, DEFAULT_PROXY_PORT] };
  return { redisPort: redisPort ?? STANDARD_REDIS_PORT, proxyPorts: [proxyPort ?? DEFAULT_PROXY_PORT] };
}

async function runDev(io: Io, options: DevOptions): Promise<void> {
  const { nodes, data, port, httpPort } = options;
  const { redisPort, proxyPorts } = redisPortsOf(options);
  const firstPorts = { '--port': port, '--http-port': httpPort ?? 0, '--redis-port': redisPort };
  for (const [option, first] of Object.entries(firstPorts)) {
    const last = first + nodes - 1;
    if (last > PORT_MAX)
      throw usageError(`${nodes} nodes starting at port ${first} would need port ${last}`, `choose a lower ${option}`);
  }
  const stopRequested = new Promise<StopReason>((resolve) => io.onStop(resolve));
  const temporary = data === undefined ? await loadedDirectory() : undefined;
  const directory = temporary?.path ?? resolve(data ?? '');
  let stoppedBy: StopReason;
  const cluster = new LocalCluster(io, { nodes, directory, port, httpPort, redisPort, proxyPorts });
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
    // A session without a user would make every `delete --user` warn that it may have missed a login.
    await writer.execute<'store'>(storeCommand(id, writer.encodeValue(value), { user: 'demo' }));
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
  const proxy = cluster.proxyUrl;
  const end = keptDirectory === undefined ? 'its data is removed' : `the data stays in ${keptDirectory}`;
  const alias = aliasOf();
  const lines = [
    '',
    'Try, in another terminal:',
    ...(alias === undefined ? [] : [`  ${alias}`]),
    ...[
      `  holdfast status${node}`,
      `  holdfast store user:42 '{"cart":["book"]}' --ttl 30m${node}`,
      `  holdfast get user:42 --node ${last?.address}`,
      `  holdfast policy set 'sess:*'${node}    # makes Express's logouts final`,
    ].map((line) => asTyped(line, io.env)),
    '',
    `Redis clients connect to any node: ${cluster.redisUrls.join(' ')}`,
    ...(cluster.dashboard === undefined ? [] : [`See it in a browser: ${cluster.dashboard}`]),
    '',
    `Applications should use the proxy, which hides node failures: ${proxy}`,
    `  redis-cli -u ${proxy} -r -1 -i 0.2 incr counter`,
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
