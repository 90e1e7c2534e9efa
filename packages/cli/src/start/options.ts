/** The options of `start`. */

import { logLevels } from '@holdfast/base';
import { type Command, Option } from 'commander';
import { type CacheSettings, cacheOption } from '../cache-option.ts';
import type { LogLevel } from '../io.ts';
import { addressList, durationOption, integerOption, listenAddress, pathOption, sizeOption } from '../parse.ts';

export interface StartOptions {
  readonly data?: string;
  readonly listen?: string;
  readonly advertise?: string;
  readonly join?: readonly string[];
  readonly expect?: number;
  readonly replaceLost?: true;
  readonly holdUpgrade?: true;
  readonly tokenFile?: string;
  readonly auth?: 'remote' | 'always';
  readonly http?: string;
  readonly httpCert?: string;
  readonly httpKey?: string;
  readonly httpName?: readonly string[];
  readonly redis?: string;
  readonly redisCert?: string;
  readonly redisKey?: string;
  readonly redisAdvertise?: string;
  readonly redisSentinel?: string;
  readonly redisSentinelAdvertise?: string;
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

export function withStartOptions(command: Command): Command {
  return (
    command
      // Not a required option: commander would report it missing before it reports a misspelled flag.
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
        'the root secret; required to listen beyond loopback. Reloaded on change; FILE.next is accepted too',
        pathOption('--token-file'),
      )
      .addOption(
        new Option('--auth <mode>', 'who needs a token: remote callers (default), or always, on loopback too').choices([
          'remote',
          'always',
        ]),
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
        '--redis-sentinel-advertise <host:port>',
        'where clients reach the Sentinel port, behind a port mapping',
        listenAddress('--redis-sentinel-advertise'),
      )
      .option(
        '--redis-cache <db:size:ttl>',
        'a database of Redis is a cache: beyond the size, and unused for so long, its keys go (repeatable)',
        cacheOption,
      )
      .option('--hold-upgrade', 'keep the current state machine version, so that nodes can be rolled back')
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
