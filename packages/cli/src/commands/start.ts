/** `start`: runs one node until it is asked to stop. */

import { resolve } from 'node:path';
import type { BackupSchedule } from '@holdfast/backup';
import { logLevels } from '@holdfast/base';
import { type Command, Option } from 'commander';
import { type CacheSettings, cacheOption } from '../cache-option.ts';
import { newCommand } from '../command.ts';
import { exitAfter } from '../exit-codes.ts';
import type { Io, LogLevel, NodeSettings, StartedNode, StopReason } from '../io.ts';
import { takeLostPlace } from '../lost-place.ts';
import { nodeLogger } from '../node-log.ts';
import { withVariables } from '../option-variables.ts';
import {
  addressList,
  durationOption,
  integerOption,
  listenAddress,
  pathOption,
  sizeOption,
  usageError,
} from '../parse.ts';
import { readToken } from '../token-file.ts';

export interface StartOptions {
  readonly data?: string;
  readonly listen?: string;
  readonly advertise?: string;
  readonly join?: readonly string[];
  readonly expect?: number;
  readonly replaceLost?: true;
  readonly tokenFile?: string;
  readonly http?: string;
  readonly httpCert?: string;
  readonly httpKey?: string;
  readonly httpName?: readonly string[];
  readonly redis?: string;
  readonly redisCert?: string;
  readonly redisKey?: string;
  readonly redisAdvertise?: string;
  readonly redisSentinel?: string;
  readonly redisCache?: readonly CacheSettings[];
  readonly name?: string;
  readonly backend?: string;
  readonly encryptionKeyFile?: string;
  readonly compression?: 'none' | 'deflate' | 'brotli';
  readonly compressionThreshold?: number;
  readonly shards?: number;
  readonly cleanupInterval?: number;
  readonly sessionMemory?: number;
  readonly logKeepSize?: number;
  readonly backupLogLimit?: number;
  readonly snapshotRate?: number;
  readonly diskReserve?: number;
  readonly backupDir?: string;
  readonly backupEvery?: number;
  readonly backupKeep?: number;
  readonly logLevel: LogLevel;
  readonly json?: true;
}

export function startCommand(io: Io): Command {
  return (
    newCommand(io, 'start')
      .description(
        'Runs one node until Ctrl-C. With a new data directory it begins a new cluster, or joins one with --join. ' +
          'With a known directory it needs only --data, and --token-file if it had one.',
      )
      // Asked for below: commander would ask for it before it names a flag that is misspelt.
      .option('--data <dir>', 'directory for all data of the node; always needed', dataPath)
      .option(
        '--listen <host:port>',
        'address for members and clients (default 127.0.0.1:7400)',
        listenAddress('--listen'),
      )
      .option(
        '--advertise <host:port>',
        'address at which others reach this node, if it is another one',
        listenAddress('--advertise'),
      )
      .option('--join <addr>', 'address of a member of the cluster to join; may be given again', addresses)
      .option(
        '--expect <n>',
        'found a new cluster only when so many nodes have met; --join names them all, this one included',
        integerOption('--expect', 1, 1_000),
      )
      .option(
        '--replace-lost',
        'when this node comes without data, and a member of its name is down: vote in the place of that one',
      )
      .option(
        '--token-file <file>',
        "the cluster's shared secret; needed to listen beyond this machine",
        pathOption('--token-file'),
      )
      .option(
        '--http <host:port>',
        'address for probes, metrics, dashboard and the HTTP API, or none (default: 127.0.0.1, 1000 above --listen)',
        (value) => (value === 'none' ? value : listenAddress('--http')(value)),
      )
      .option('--http-cert <file>', 'certificate for HTTPS, with its chain, as PEM', pathOption('--http-cert'))
      .option('--http-key <file>', 'key of that certificate, as PEM', pathOption('--http-key'))
      .option('--http-name <name>', 'a name under which the HTTP port is asked; may be given again', names)
      .option(
        '--redis <host:port>',
        'address at which clients of Redis are served (default: none are)',
        listenAddress('--redis'),
      )
      .option(
        '--redis-cert <file>',
        'certificate for clients of Redis, with its chain, as PEM',
        pathOption('--redis-cert'),
      )
      .option('--redis-key <file>', 'key of that certificate, as PEM', pathOption('--redis-key'))
      .option(
        '--redis-advertise <host:port>',
        'where all clients of Redis reach this node: nodes that stop send theirs there',
        listenAddress('--redis-advertise'),
      )
      .option(
        '--redis-sentinel <host:port>',
        'answers clients that ask a Redis Sentinel for the master',
        listenAddress('--redis-sentinel'),
      )
      .option(
        '--redis-cache <db:size:ttl>',
        'a database of Redis is a cache: beyond the size, and unused for so long, its keys go (repeatable)',
        cacheOption,
      )
      .option('--name <name>', 'name of the node')
      .option('--backend <backend>', 'storage engine: memory, disk, or a path or package (default disk)')
      .option(
        '--encryption-key-file <file>',
        'keys that encrypt all stored data; needed at every start, from the first on',
        pathOption('--encryption-key-file'),
      )
      .addOption(
        new Option('--compression <codec>', 'how sessions are compressed (default brotli)').choices([
          'none',
          'deflate',
          'brotli',
        ]),
      )
      .option(
        '--compression-threshold <size>',
        'smaller sessions are not compressed (default 1k)',
        sizeOption('--compression-threshold'),
      )
      .option('--shards <n>', 'number of shards of a new cluster (default 64)', integerOption('--shards', 1, 4_096))
      .option(
        '--cleanup-interval <duration>',
        'time between removals of expired sessions; 0: only by command (default 10s)',
        interval,
      )
      .option(
        '--session-memory <size>',
        'memory for sessions; others are read from disk (default 1G, or a third of the machine)',
        sizeOption('--session-memory'),
      )
      .option(
        '--log-keep-size <size>',
        'log kept for members that lag behind (default 64M)',
        sizeOption('--log-keep-size'),
      )
      .option(
        '--backup-log-limit <size>',
        'log kept for the next incremental backup (default 1G)',
        sizeOption('--backup-log-limit'),
      )
      .option(
        '--snapshot-rate <size>',
        'most that is sent a second when another node is filled; 0: no limit (default 32M)',
        sizeOption('--snapshot-rate'),
      )
      .option(
        '--disk-reserve <size>',
        'stores are refused when less disk space is free (default 64M)',
        sizeOption('--disk-reserve'),
      )
      .option('--backup-dir <dir>', 'directory for scheduled backups; needs --backup-every', pathOption('--backup-dir'))
      .option(
        '--backup-every <duration>',
        'time between scheduled backups; one node takes each for the whole cluster',
        durationOption('--backup-every', 1),
      )
      .option(
        '--backup-keep <n>',
        'number of scheduled backups to keep, each with its incremental links (default: all)',
        integerOption('--backup-keep', 1, 1_000_000),
      )
      .addOption(
        new Option('--log-level <level>', 'least level that is logged to stderr').choices(logLevels).default('warn'),
      )
      .option('--json', 'print events and logs as JSON lines')
      .addHelpText(
        'after',
        '\nEach option may also come from the environment: --token-file from HOLDFAST_TOKEN_FILE. A flag wins.',
      )
      .action(withVariables(io, (options: StartOptions) => runNode(io, options)))
  );
}

/** Without a value: as without the option. */
const dataPath = (value: string) => (value === '' ? value : pathOption('--data')(value));
const interval = durationOption('--cleanup-interval', 0);

function addresses(value: string, before: readonly string[] | undefined): string[] {
  return [...(before ?? []), ...addressList('--join', value)];
}

function names(value: string, before: readonly string[] | undefined): string[] {
  return [...(before ?? []), ...value.split(',').map((name) => name.trim())];
}

async function runNode(io: Io, options: StartOptions): Promise<void> {
  const starting = new AbortController();
  const stopAsked = new Promise<StopReason>((resolve) => {
    io.onStop((reason) => {
      starting.abort();
      resolve(reason);
    });
  });
  const settings = await settingsOf(io, options, starting.signal);
  const { backupDir, backupEvery, backupKeep } = options;
  const isHalf = (backupDir === undefined) !== (backupEvery === undefined);
  if (isHalf || (backupDir === undefined && backupKeep !== undefined)) throw halfASchedule();
  const node = await io.startNode(settings).catch((error: unknown) => {
    // Asked to stop before it served: that is what was wanted.
    if (starting.signal.aborted) return undefined;
    throw error;
  });
  if (node === undefined) return exitAfter(await stopAsked);
  announce(io, node, options);
  const schedule = await scheduleOf(io, node, settings, options);
  schedule?.start();
  if (options.replaceLost) void takeLostPlace(io, node, settings, starting.signal);
  const stop = async () => {
    starting.abort();
    await schedule?.stop();
    await node.stop();
  };
  const ended = await Promise.race([stopAsked, node.failed]);
  if (ended instanceof Error) {
    // Its data is safe already; what is left to do may hang on the very fault.
    await Promise.race([stop().catch(() => undefined), delay(stopAfterFailureMs)]);
    throw ended;
  }
  await stop();
  exitAfter(ended);
}

const stopAfterFailureMs = 2_000;

function delay(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}

/** Undefined: this node takes no backups. Else its parts are loaded only now: a start must be quick. */
async function scheduleOf(
  io: Io,
  node: StartedNode,
  settings: NodeSettings,
  { backupDir, backupEvery, backupKeep, encryptionKeyFile }: StartOptions,
): Promise<BackupSchedule | undefined> {
  if (backupDir === undefined || backupEvery === undefined) return undefined;
  const { nodeBackups } = await import('../backup/node-backups.ts');
  const keys = encryptionKeyFile === undefined ? {} : { encryptionKeyFile };
  const keep = backupKeep === undefined ? {} : { keep: backupKeep };
  return nodeBackups(io, node, settings, { directory: backupDir, everyMs: backupEvery, ...keep, ...keys });
}

function halfASchedule(): Error {
  const hint = 'give --backup-dir DIR and --backup-every 1h, or neither';
  return usageError('backups need both a directory and how often they are taken', hint);
}

async function settingsOf(io: Io, options: StartOptions, signal: AbortSignal): Promise<NodeSettings> {
  const { data, listen, advertise, name, backend, shards, tokenFile } = options;
  const { sessionMemory, logKeepSize, backupLogLimit, snapshotRate, diskReserve, cleanupInterval } = options;
  const { encryptionKeyFile, compression, compressionThreshold } = options;
  if (!data) throw usageError('there is no data directory', 'give one with --data, such as --data ./n1');
  const log = nodeLogger(io, options.logLevel, options.json === true);
  return {
    dataDirectory: resolve(data),
    join: options.join ?? [],
    log,
    signal,
    ...(listen === undefined ? {} : { listen }),
    ...(advertise === undefined ? {} : { advertise }),
    ...(options.expect === undefined ? {} : { expect: options.expect }),
    ...(options.http === 'none' ? {} : { http: httpOf(options) }),
    ...redisOf(options),
    ...(name === undefined ? {} : { name }),
    ...(backend === undefined ? {} : { backend }),
    ...(encryptionKeyFile === undefined ? {} : { encryptionKeyFile: resolve(encryptionKeyFile) }),
    ...(compression === undefined ? {} : { compression }),
    ...(compressionThreshold === undefined ? {} : { compressionThresholdBytes: compressionThreshold }),
    ...(shards === undefined ? {} : { shards }),
    ...(tokenFile === undefined ? {} : { token: await readToken(tokenFile, (warning) => log('warn', warning)) }),
    ...(sessionMemory === undefined ? {} : { sessionMemoryBytes: sessionMemory }),
    ...(logKeepSize === undefined ? {} : { logKeepBytes: logKeepSize }),
    ...(backupLogLimit === undefined ? {} : { backupLogBytesMax: backupLogLimit }),
    ...(snapshotRate === undefined ? {} : { snapshotBytesPerSecond: snapshotRate }),
    ...(diskReserve === undefined ? {} : { diskReserveBytes: diskReserve }),
    ...(cleanupInterval === undefined ? {} : { cleanupIntervalMs: cleanupInterval }),
    ...(options.backupEvery === undefined ? {} : { backupEveryMs: options.backupEvery }),
  };
}

function httpOf({ http, httpCert, httpKey, httpName }: StartOptions): NonNullable<NodeSettings['http']> {
  return {
    isOptional: http === undefined,
    ...(http === undefined ? {} : { listen: http }),
    ...(httpCert === undefined ? {} : { certificateFile: resolve(httpCert) }),
    ...(httpKey === undefined ? {} : { keyFile: resolve(httpKey) }),
    ...(httpName === undefined ? {} : { names: httpName }),
  };
}

function redisOf(options: StartOptions): Pick<NodeSettings, 'redis'> {
  const { redis, redisAdvertise, redisCert, redisKey, redisSentinel, redisCache } = options;
  if (redis === undefined) {
    if (redisAdvertise !== undefined) {
      throw usageError('there is an address to tell clients of Redis, but no port', 'give --redis HOST:PORT too');
    }
    if (redisSentinel !== undefined) {
      throw usageError(
        'there is a port for the questions to a Sentinel, but none for Redis',
        'give --redis HOST:PORT too',
      );
    }
    if (redisCache !== undefined) {
      throw usageError('there is a cache for clients of Redis, but no address', 'give --redis HOST:PORT too');
    }
    if (redisCert === undefined && redisKey === undefined) return {};
    throw usageError('there is a certificate for clients of Redis, but no address', 'give --redis HOST:PORT too');
  }
  return {
    redis: {
      listen: redis,
      ...(redisAdvertise === undefined ? {} : { advertise: redisAdvertise }),
      ...(redisCert === undefined ? {} : { certificateFile: resolve(redisCert) }),
      ...(redisKey === undefined ? {} : { keyFile: resolve(redisKey) }),
      ...(redisSentinel === undefined ? {} : { sentinel: redisSentinel }),
      ...(redisCache === undefined ? {} : { caches: redisCache }),
    },
  };
}

function announce(io: Io, node: StartedNode, options: StartOptions): void {
  const { name, peerId, advertised: address, clusterId, http, redis } = node;
  if (options.json === true) {
    io.stdout.write(`${JSON.stringify({ event: 'ready', name, peerId, address, clusterId, http, redis })}\n`);
    return;
  }
  io.stdout.write(`ready ${name} ${address} cluster ${clusterId}\n`);
  const see =
    http === undefined ? '' : `  see it:      ${options.httpCert === undefined ? 'http' : 'https'}://${http}\n`;
  if (options.join !== undefined) {
    io.stderr.write(see);
    return;
  }
  const token = options.tokenFile === undefined ? '' : ` --token-file ${options.tokenFile}`;
  io.stderr.write(
    `  add a node:  holdfast start --data OTHER_DIR --listen HOST:PORT --join ${address}${token}\n` +
      `  use it:      holdfast status --node ${address}\n` +
      see +
      (redis === undefined
        ? ''
        : `  as Redis:    ${options.redisCert === undefined ? 'redis' : 'rediss'}://${redis}\n`),
  );
}
