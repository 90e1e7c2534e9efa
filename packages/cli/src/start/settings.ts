/** Converts the options of `start` to the settings of a node. */

import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { Io, NodeSettings } from '../io.ts';
import { nodeLogger } from '../node-log.ts';
import { definedOf, usageError } from '../parse.ts';
import { readRootSecrets } from '../token-file.ts';
import type { StartOptions } from './options.ts';

export async function settingsOf(io: Io, options: StartOptions, signal: AbortSignal): Promise<NodeSettings> {
  const { data, tokenFile, encryptionKeyFile, electionTimeout } = options;
  if (!data) throw usageError('a data directory is required', 'specify one with --data, such as --data ./n1');
  const log = nodeLogger(io, options.logLevel, options.json === true);
  const [token, nextToken] =
    tokenFile === undefined ? [] : await readRootSecrets(tokenFile, (warning) => log('warn', warning));
  for (const { database, sizeBytesMax } of options.redisCache ?? []) {
    if (sizeBytesMax >= 10_000) continue;
    log('warn', `--redis-cache limits database ${database} to ${sizeBytesMax} bytes; is a unit such as M missing?`);
  }
  return {
    dataDirectory: resolve(data),
    join: options.join ?? [],
    log,
    signal,
    ...redisOf(options),
    ...definedOf({
      listen: options.listen,
      advertise: options.advertise,
      expect: options.expect,
      holdUpgrade: options.holdUpgrade,
      slowNodePolicy: options.slowNodePolicy,
      name: options.name,
      // systemd sets --default-host to the host name when it loads the unit, possibly before DHCP names the host. So if
      // it is `localhost`, look the name up again.
      defaultHost: /^localhost(\.|$)/.test(options.defaultHost ?? '') ? hostname() : options.defaultHost,
      backend: options.backend,
      compression: options.compression,
      compressionThresholdBytes: options.compressionThreshold,
      redisCaches: options.redisCache,
      shards: options.shards,
      auth: options.auth,
      staleReadGraceMs: options.staleReadGrace,
      memoryBytesMax: options.maxMemory,
      sessionMemoryBytes: options.sessionMemory,
      logKeepBytes: options.logKeepSize,
      backupLogBytesMax: options.backupLogLimit,
      snapshotBytesPerSecond: options.snapshotRate,
      diskReserveBytes: options.diskReserve,
      cleanupIntervalMs: options.cleanupInterval,
      leaseReads: options.leaseReads,
      slowlogThresholdMs: options.slowlogThreshold,
      historyRetentionMs: options.historyRetention,
      historyBytesMax: options.historySize,
      backupEveryMs: options.backupEvery,
      token,
      nextToken,
      http: options.http === 'none' ? undefined : httpOf(options),
      encryptionKeyFile: encryptionKeyFile && resolve(encryptionKeyFile),
      // The election timeout is ten ticks.
      tickMs: electionTimeout && electionTimeout / 10,
    }),
  };
}

/** Describes the options that have no effect because of other options. */
export function ineffectiveOptions(options: StartOptions): string[] {
  const problems: string[] = [];
  if (options.http === 'none' && Object.keys(definedOf(options)).some((name) => /^http[A-Z]/.test(name))) {
    problems.push('the --http-* options are ignored, because --http is none');
  }
  if (options.compression === 'none' && options.compressionThreshold !== undefined) {
    problems.push('--compression-threshold is ignored, because --compression is none');
  }
  return problems;
}

function httpOf({ http, httpCert, httpKey, httpClientCa, httpName }: StartOptions): NonNullable<NodeSettings['http']> {
  return {
    isOptional: http === undefined,
    ...definedOf({ listen: http, names: httpName }),
    ...tlsOf(httpCert, httpKey, httpClientCa),
  };
}

function redisOf(options: StartOptions): Pick<NodeSettings, 'redis'> {
  const { redis, redisAdvertise, redisCert, redisKey, redisSentinel, redisSentinelAdvertise } = options;
  const { redisSentinelName: sentinelName, redisClientCa, redisIdleTimeout } = options;
  if ((redisSentinelAdvertise ?? sentinelName) !== undefined && redisSentinel === undefined) {
    const option = sentinelName === undefined ? '--redis-sentinel-advertise' : '--redis-sentinel-name';
    throw usageError(`${option} requires a Sentinel listener`, 'add --redis-sentinel HOST:PORT');
  }
  if (redis === undefined) {
    const [shared] = Object.keys(
      definedOf({ '--redis-client-ca': redisClientCa, '--redis-idle-timeout': redisIdleTimeout }),
    );
    if (shared !== undefined)
      throw usageError(`${shared} requires a Redis listener`, 'set it on the proxies, or add --redis HOST:PORT');
    const flags = {
      '--redis-advertise': redisAdvertise,
      '--redis-sentinel': redisSentinel,
    };
    const [flag] = Object.keys(definedOf(flags));
    if (flag !== undefined) throw usageError(`${flag} requires a Redis listener`, 'add --redis HOST:PORT');
    if (redisCert === undefined && redisKey === undefined) return {};
    throw usageError('--redis-cert and --redis-key require a Redis listener', 'add --redis HOST:PORT');
  }
  const optional = definedOf({
    advertise: redisAdvertise,
    sentinel: redisSentinel,
    sentinelAdvertise: redisSentinelAdvertise,
    sentinelName,
    idleTimeoutMs: redisIdleTimeout,
    plaintext: options.redisPlaintext,
  });
  return { redis: { listen: redis, ...optional, ...tlsOf(redisCert, redisKey, redisClientCa) } };
}

function tlsOf(certificate: string | undefined, key: string | undefined, clientCa: string | undefined) {
  return definedOf({
    certificateFile: certificate && resolve(certificate),
    keyFile: key && resolve(key),
    clientCaFile: clientCa && resolve(clientCa),
  });
}
