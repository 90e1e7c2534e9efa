/** Converts the options of `start` to the settings of a node. */

import { resolve } from 'node:path';
import type { Io, NodeSettings } from '../io.ts';
import { nodeLogger } from '../node-log.ts';
import { usageError } from '../parse.ts';
import { readRootSecrets } from '../token-file.ts';
import type { StartOptions } from './options.ts';

export async function settingsOf(io: Io, options: StartOptions, signal: AbortSignal): Promise<NodeSettings> {
  const { data, listen, advertise, name, backend, shards, tokenFile } = options;
  const { sessionMemory, logKeepSize, backupLogLimit, snapshotRate, diskReserve, cleanupInterval } = options;
  const { encryptionKeyFile, compression, compressionThreshold } = options;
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
    ...(listen === undefined ? {} : { listen }),
    ...(advertise === undefined ? {} : { advertise }),
    ...(options.expect === undefined ? {} : { expect: options.expect }),
    ...(options.http === 'none' ? {} : { http: httpOf(options) }),
    ...redisOf(options),
    ...(options.holdUpgrade ? { holdUpgrade: true } : {}),
    ...(name === undefined ? {} : { name }),
    ...(backend === undefined ? {} : { backend }),
    ...(encryptionKeyFile === undefined ? {} : { encryptionKeyFile: resolve(encryptionKeyFile) }),
    ...(compression === undefined ? {} : { compression }),
    ...(compressionThreshold === undefined ? {} : { compressionThresholdBytes: compressionThreshold }),
    ...(shards === undefined ? {} : { shards }),
    ...(token === undefined ? {} : { token }),
    ...(nextToken === undefined ? {} : { nextToken }),
    ...(options.auth === undefined ? {} : { auth: options.auth }),
    ...(options.maxMemory === undefined ? {} : { memoryBytesMax: options.maxMemory }),
    ...(sessionMemory === undefined ? {} : { sessionMemoryBytes: sessionMemory }),
    ...(logKeepSize === undefined ? {} : { logKeepBytes: logKeepSize }),
    ...(backupLogLimit === undefined ? {} : { backupLogBytesMax: backupLogLimit }),
    ...(snapshotRate === undefined ? {} : { snapshotBytesPerSecond: snapshotRate }),
    ...(diskReserve === undefined ? {} : { diskReserveBytes: diskReserve }),
    ...(cleanupInterval === undefined ? {} : { cleanupIntervalMs: cleanupInterval }),
    // The election timeout is ten ticks.
    ...(options.electionTimeout === undefined ? {} : { tickMs: options.electionTimeout / 10 }),
    ...(options.leaseReads ? { leaseReads: true } : {}),
    ...(options.slowlogThreshold === undefined ? {} : { slowlogThresholdMs: options.slowlogThreshold }),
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
  const { redis, redisAdvertise, redisCert, redisKey, redisSentinel, redisSentinelAdvertise, redisCache } = options;
  const { redisSentinelName: sentinelName } = options;
  if ((redisSentinelAdvertise ?? sentinelName) !== undefined && redisSentinel === undefined) {
    const option = sentinelName === undefined ? '--redis-sentinel-advertise' : '--redis-sentinel-name';
    throw usageError(`${option} requires a Sentinel listener`, 'add --redis-sentinel HOST:PORT');
  }
  if (redis === undefined) {
    if (redisAdvertise !== undefined) {
      throw usageError('--redis-advertise requires a Redis listener', 'add --redis HOST:PORT');
    }
    if (redisSentinel !== undefined) {
      throw usageError('--redis-sentinel requires a Redis listener', 'add --redis HOST:PORT');
    }
    if (redisCache !== undefined) {
      throw usageError('--redis-cache requires a Redis listener', 'add --redis HOST:PORT');
    }
    if (redisCert === undefined && redisKey === undefined) return {};
    throw usageError('--redis-cert and --redis-key require a Redis listener', 'add --redis HOST:PORT');
  }
  return {
    redis: {
      listen: redis,
      ...(redisAdvertise === undefined ? {} : { advertise: redisAdvertise }),
      ...(redisCert === undefined ? {} : { certificateFile: resolve(redisCert) }),
      ...(redisKey === undefined ? {} : { keyFile: resolve(redisKey) }),
      ...(redisSentinel === undefined ? {} : { sentinel: redisSentinel }),
      ...(redisSentinelAdvertise === undefined ? {} : { sentinelAdvertise: redisSentinelAdvertise }),
      ...(sentinelName === undefined ? {} : { sentinelName }),
      ...(redisCache === undefined ? {} : { caches: redisCache }),
    },
  };
}
