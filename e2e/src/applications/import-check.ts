/** Compares what `holdfast import --check` says about the applications' traffic with what a real proxy does with it. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { ClusterProcess, holdfast } from '../cluster-process.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { print } from '../stress-tests/output.ts';
import type { ValkeyClusterDeployment } from './valkey-cluster-deployment.ts';

/** Valkey's own replicas send these. */
const replication = ['REPLCONF', 'PSYNC'];
/** Holdfast lacks this command, so the comparison always has something to find. */
const planted = ['GEOPOS', 'places', 'home'] as const;

/** The commands that any of the servers has run, also in scripts, such as `GET` and `CLUSTER SLOTS`. */
async function commandsRunOn(valkey: ValkeyClusterDeployment): Promise<string[]> {
  const stats = await Promise.all(valkey.servers.map((server) => valkey.call(server, 'INFO', 'commandstats')));
  const names = stats.join().match(/(?<=cmdstat_)[^:]+(?=:calls=[1-9])/g) ?? [];
  const commands = new Set(names.map((name) => name.replace('|', ' ').toUpperCase()));
  return [...commands].filter((command) => !replication.includes(command)).sort();
}

/** Sends each command without arguments, which a proxy that has the command accepts, or rejects for their number. */
async function refusedByProxy(commands: readonly string[]): Promise<string[]> {
  await using cluster = await ClusterProcess.start(1);
  await using proxy = await ProxyProcess.start(cluster.addresses, ['--redis-cluster']);
  const refused: string[] = [];
  for (const command of commands) {
    const [name = '', ...subcommand] = command.split(' ');
    const redis = new Redis(proxy.address);
    const error = await redis.call(name, ...subcommand).then(() => '', String);
    redis.disconnect();
    if (/unknown (sub)?command|not support|does not index/i.test(error)) refused.push(command);
  }
  return refused;
}

export async function importCheckNamesRefusals(valkey: ValkeyClusterDeployment): Promise<boolean> {
  await Promise.all(valkey.servers.map((server) => valkey.call(server, ...planted)));
  // The check sends commands of its own, so this comes first.
  const commands = await commandsRunOn(valkey);
  const refused = await refusedByProxy(commands);
  assert.ok(refused.includes(planted[0]), `the proxy has not refused ${planted[0]}`);
  const { stdout, stderr } = await holdfast(['import', valkey.url, '--check', '--strict']);
  const report = stdout.replaceAll(/\s+/g, ' ');
  const unnamed = refused.filter((command) => !report.includes(` ${command} (`));
  print(`import-check\n${(stdout + stderr).replaceAll(/^(?=.)/gm, '  ')}`);
  print(
    `  Valkey has run ${commands.join(', ')}\n  the proxy refuses ${refused.join(', ')}, of which ${planted[0]} is planted`,
  );
  print(unnamed.length === 0 ? '  the check names each of them' : `  THE CHECK OMITS ${unnamed.join(', ')}`);
  return unnamed.length === 0;
}
