/** Tells whether Holdfast can replace a Redis, from its statistics, its settings and a sample of its keys. It only reads. */
import { invalid, isRequestError } from '@holdfast/protocol';
import { DATABASES_MAX } from '@holdfast/redis/values';
import type { ImportOptions } from '../options.ts';
import type { RedisConnection } from '../redis/connection.ts';
import { ClusterUnstable } from '../redis/errors.ts';
import { callsOf, countKeys, readInfo } from '../redis/server.ts';
import { loadTls, type TlsFiles } from '../redis/tls.ts';
import { isEverything, type Scope, scopeOf } from '../scope.ts';
import { selectSource } from '../source/source.ts';
import { type Topology, TopologyFinder } from '../source/topology.ts';
import { finding, findingsOf, ignoredCommandsIn, type Observations, type SourceFinding } from './findings.ts';
import { KeySample, type KeyVisitor } from './key-sample.ts';
import { estimateTombstones, type TombstoneEstimate } from './tombstones.ts';
import { totalInfo } from './total-info.ts';

export interface SourceCheck {
  readonly address: string;
  /** The server's uptime, which is the longest period that its statistics can cover. In a Redis Cluster, the shortest. */
  readonly uptimeMs: number | null;
  readonly sampledKeys: number;
  /** The estimated number and size of the selected keys, and the memory and disk that each node needs. Null if unknown. */
  readonly size: Readonly<Record<'keys' | 'dataBytes' | 'memoryBytes' | 'diskBytes', number>> | null;
  /** What deleted keys need in addition to `size`. Null if unknown. */
  readonly tombstones: TombstoneEstimate | null;
  /** The commands of operators, replicas and monitoring tools that the server has run, and that Holdfast would refuse. */
  readonly ignoredCommands: readonly string[];
  /** The most severe first. */
  readonly findings: readonly SourceFinding[];
}

type ServerSettings = Omit<Observations, 'info' | 'calls' | 'isScoped' | 'isCluster' | 'databases' | 'notes'>;

const GiB = 2 ** 30;
const levels = ['problem', 'warning', 'unknown'];
const cluster = finding(
  'warning',
  'cluster',
  'This is a Redis Cluster. All its primaries can be imported, but holdfast export cannot copy keys back into it.',
  'Start the proxies with --redis-cluster, so that clients can stay in cluster mode.',
);
const replica = finding(
  'unknown',
  'replica',
  'This is a replica, so its statistics lack the reads, scripts and evictions of the primary.',
  'Check the primary.',
);
const guessedSizes = finding(
  'unknown',
  'sizes',
  'The server denies MEMORY USAGE, so the sizes of collections are guessed.',
  'Grant the user +memory|usage.',
);
const missedSlots = finding(
  'unknown',
  'slots',
  'The server does not list keys by slot, so the sample may cover only the lowest slots.',
  'Grant the user +cluster|countkeysinslot +cluster|getkeysinslot.',
);
const djangoCachedDb = finding(
  'warning',
  'django-cached-db',
  "Django keeps sessions here with its cached_db engine. The cache engine has other keys and ignores Django's database, so changing to it logs everybody out.",
  'Keep cached_db, as docs/using/frameworks/django.md shows.',
);

/**
 * @param onKey called for each sampled key
 * @throws {RequestError | RedisUnavailable}
 */
export async function checkSource(
  options: Pick<ImportOptions, 'source' | 'prefix'> & TlsFiles,
  onKey?: KeyVisitor,
): Promise<SourceCheck> {
  const { source, prefix } = options;
  const scope = scopeOf(source.database, prefix);
  const finder = new TopologyFinder(source, await loadTls(source.isEncrypted, options));
  try {
    const topology = await finder.connect();
    return await examine(topology, scope, source.isEncrypted, onKey).finally(topology.close);
  } catch (error) {
    if (!(error instanceof ClusterUnstable)) throw error;
    const text = `This Redis Cluster cannot be imported now. ${error.message}.`;
    const findings = [finding('problem', 'cluster', text, `The check is incomplete: ${error.hint}.`)];
    const unseen = { uptimeMs: null, sampledKeys: 0, size: null, tombstones: null, ignoredCommands: [] };
    return { address: error.address, ...unseen, findings };
  }
}

async function examine(
  topology: Topology,
  scope: Scope,
  isEncrypted: boolean,
  onKey?: KeyVisitor,
): Promise<SourceCheck> {
  const sections = ['server', 'memory', 'stats', 'commandstats', 'keyspace'];
  const servers = await Promise.all(
    topology.servers.map(async ({ connection }) => {
      await selectSource(connection, scope.database);
      return { connection, info: (await readInfo(connection, ...sections)) ?? new Map<string, string>() };
    }),
  );
  const info = totalInfo(servers.map((server) => server.info));
  const { address, isCluster, isReplica } = await topology.inspect();
  const findings: SourceFinding[] = [];
  if (isCluster) findings.push(cluster);
  if (isReplica) findings.push(replica);

  const sample = new KeySample(scope.prefix, onKey);
  const databases: number[] = [];
  let size: SourceCheck['size'] = null;
  try {
    for (const server of topology.servers) {
      const { connection } = server;
      const counts = await countKeys(connection, scope.database);
      const selected = [...counts.keys()].filter((database) => database === (scope.database ?? database));
      databases.push(...selected.filter((database) => !databases.includes(database)));
      const sampled = selected.filter((database) => database < DATABASES_MAX);
      for (const database of sampled) {
        if (!(await connection.select(database))) throw invalid(`database ${database} is refused`, 'allow SELECT');
        await sample.add(server, database, counts.get(database) ?? 0, sampled.length * servers.length);
      }
    }
    size = sizeOf(sample, Number(info.get('used_memory_dataset')) || undefined, scope);
  } catch (error) {
    if (!isRequestError(error) || error.failure.code !== 'VALIDATION') throw error;
    const { problem, hint } = error.failure;
    findings.push(finding('unknown', 'keys', `The keys cannot be read: ${problem}.`, `To import them, ${hint}.`));
  }
  if (sample.hasGuessedSizes) findings.push(guessedSizes);
  if (sample.mayMissSlots) findings.push(missedSlots);
  if (sample.hasDjangoCachedDb) findings.push(djangoCachedDb);
  if (size?.keys === 0) {
    const text = sample.isComplete ? 'No key was found.' : 'No key of the sample has the prefix.';
    findings.push(finding('unknown', 'no-keys', text, 'Check the URL, and --prefix, which is literal.'));
    if (!sample.isComplete) size = null;
  }

  const observations = {
    info,
    calls: callsOf(info),
    isCluster,
    isScoped: !isEverything(scope),
    databases,
    notes: [...sample.notes.list(), ...sample.backlogs.list()],
  };
  // The settings go last, because some services disconnect a client that asks for them.
  for (const server of servers) {
    const found = findingsOf({ ...observations, ...(await readSettings(server.connection, server.info, isEncrypted)) });
    findings.push(...found.filter(({ text }) => !findings.some((known) => known.text === text)));
  }
  findings.sort((left, right) => levels.indexOf(left.level) - levels.indexOf(right.level));
  const uptimeMs = info.has('uptime_in_seconds') ? Number(info.get('uptime_in_seconds')) * 1_000 : null;
  return {
    address,
    uptimeMs,
    sampledKeys: sample.measuredKeys,
    size,
    tombstones: estimateTombstones(callsOf(info), uptimeMs),
    ignoredCommands: ignoredCommandsIn(callsOf(info)),
    findings,
  };
}

async function readSettings(
  connection: RedisConnection,
  info: Observations['info'],
  isEncrypted: boolean,
): Promise<ServerSettings> {
  const query = (...command: string[]): Promise<unknown> => connection.tryCall(command).catch(() => undefined);
  const sentinels = await query('PUBSUB', 'NUMSUB', '__sentinel__:hello');
  const eventChannels = await query('PUBSUB', 'CHANNELS', '__keyevent@*');
  const slowLog = await query('SLOWLOG', 'GET', '128');
  const policy = await query('CONFIG', 'GET', 'maxmemory-policy');
  const keyEvents = await query('CONFIG', 'GET', 'notify-keyspace-events');
  const timeout = await query('CONFIG', 'GET', 'timeout');
  const clientAuth = isEncrypted ? await query('CONFIG', 'GET', 'tls-auth-clients') : undefined;
  const valueIn = (pair: unknown): string | undefined => (Array.isArray(pair) ? pair[1]?.toString() : undefined);
  const scriptMs = ([, , micros, args]: unknown[]): number =>
    /^eval/i.test(String(args)) ? Number(micros) / 1_000 : 0;
  return {
    eventChannels: Array.isArray(eventChannels) ? eventChannels.map(String) : [],
    hasSentinels: Number(valueIn(sentinels)) > 0,
    policy: info.get('maxmemory_policy') ?? valueIn(policy),
    keyEvents: valueIn(keyEvents),
    idleTimeoutSeconds: Number(valueIn(timeout) ?? 0),
    verifiesClients: valueIn(clientAuth) === 'yes',
    slowestScriptMs: Array.isArray(slowLog) ? Math.round(Math.max(0, ...slowLog.map(scriptMs))) : undefined,
  };
}

/**
 * Estimates a node's memory and disk, approximating the manual's sizing table.
 * @param serverBytes Redis's total data size
 */
function sizeOf(sample: KeySample, serverBytes: number | undefined, scope: Scope): SourceCheck['size'] {
  let { keys, sizeBytes: dataBytes } = sample;
  // Prefer the server's total: a sample either misses rare huge keys or overweights them.
  if (serverBytes !== undefined && (!sample.isComplete || sample.hasGuessedSizes))
    dataBytes = isEverything(scope) ? serverBytes : Math.min(dataBytes, serverBytes);
  const cacheBytes = Math.min(2 * GiB, 1.125 * (dataBytes + 124 * keys));
  const roundUp = (bytes: number, stepBytes: number): number => Math.ceil(bytes / stepBytes) * stepBytes;
  const memoryBytes = roundUp(1.25 * GiB + 1.7 * (cacheBytes + 85 * keys), GiB / 2);
  return { keys, dataBytes, memoryBytes, diskBytes: roundUp(3 * GiB + 3 * dataBytes, GiB) };
}
