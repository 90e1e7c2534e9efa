/** Starts a proxy on the real platform: the system clock, real sockets and this process's memory. */
import { randomBytes } from 'node:crypto';
import { chmod, lstat, unlink } from 'node:fs/promises';
import { connect, type Server } from 'node:net';
import { isSocketPath } from '@holdfast/frontend';
import {
  descriptorsMax,
  machineMemoryBytes,
  processGauges,
  processMemoryGauge,
  systemClock,
} from '@holdfast/node/process';
import { invalid } from '@holdfast/protocol';
import { checkPlaintext, RedisListener, type RedisSettings } from '@holdfast/redis';
import { createDialler } from '@holdfast/transport/dialler';
import { atTurnEnd } from '@holdfast/transport/turn';
import type { ProxyPlatform, ProxySettings } from './context.ts';
import { listenOnInherited } from './inherited-listener.ts';
import { RedisProxy } from './redis-proxy.ts';

/**
 * The default memory budget: enough for 8,000 connections without TLS, and small because the application shares the
 * host.
 */
const MEMORY_BYTES = 512 * 1_048_576;

export interface ProxyConfig extends Omit<ProxySettings, 'inheritsListener'> {
  /** `listen` is `host:port`, or the absolute path of a Unix socket. */
  readonly redis: Pick<
    RedisSettings,
    'listen' | 'certificateFile' | 'keyFile' | 'plaintext' | 'clientCaFile' | 'idleTimeoutMs'
  >;
  /** A listener to use instead of `redis.listen`. It is refused if it is not at the `expected` address. */
  readonly inherited?: { readonly fd: number; readonly expected: string | undefined } | undefined;
  /** The permissions of a Unix socket. Default 0o660. */
  readonly socketMode?: number | undefined;
  /** `host:port` for probes and metrics. Default: disabled. */
  readonly http?: string | undefined;
  /** 0 disables the memory budget. Default: 512 MiB, or the container's limit if that is lower. */
  readonly memoryBytesMax?: number | undefined;
}

export interface RunningProxy {
  /** The address of the Redis listener. */
  readonly redis: string;
  readonly http: string | undefined;
  /** Stops the proxy, after letting the commands in progress finish. */
  stop(): Promise<void>;
}

/**
 * Resolves once the proxy listens, whether or not the cluster is running.
 * @throws {RequestError} VALIDATION
 */
export async function startProxy(config: ProxyConfig): Promise<RunningProxy> {
  const { redis, inherited, memoryBytesMax = Math.min(MEMORY_BYTES, machineMemoryBytes()) } = config;
  if (inherited === undefined) checkPlaintext(redis);
  const createsSocket = inherited === undefined && isSocketPath(redis.listen);
  if (createsSocket) await removeStaleSocket(redis.listen);
  const listen =
    inherited &&
    (async (server: Server): Promise<string> => {
      const address = await listenOnInherited(server, inherited.fd, inherited.expected);
      try {
        checkPlaintext({ ...redis, listen: address });
      } catch (error) {
        server.close();
        throw error;
      }
      return address;
    });
  const platform = systemPlatform(memoryBytesMax);
  const clusterMode = config.clusterMode && { ...config.clusterMode, isEncrypted: redis.certificateFile !== undefined };
  const settings = { ...config, clusterMode, inheritsListener: inherited !== undefined };
  const proxy = await RedisProxy.start(platform, settings, (backend, statistics) =>
    RedisListener.open(redis, backend, statistics, listen),
  );
  const stopRedis = (): Promise<void> => proxy.stop().finally(() => platform.dialler.close());
  try {
    const { address, certificate } = proxy.listener;
    if (isSocketPath(address) && certificate !== undefined)
      throw invalid('TLS is not available on a Unix socket', 'omit --redis-cert and --redis-key, or use HOST:PORT');
    if (isSocketPath(address) && clusterMode !== undefined && clusterMode.advertise === undefined)
      throw invalid('Redis Cluster clients cannot use a Unix socket', 'omit --redis-cluster, or use --redis HOST:PORT');
    if (createsSocket) await chmod(redis.listen, config.socketMode ?? 0o660);
    const http =
      config.http === undefined
        ? undefined
        : await (await import('./endpoints.ts')).openEndpoints(config.http, proxy, platform.gauges);
    return { redis: address, http: http?.address, stop: () => stopRedis().finally(() => http?.close()) };
  } catch (error) {
    await stopRedis();
    throw error;
  }
}

function systemPlatform(sizeBytes: number): ProxyPlatform {
  return {
    clock: systemClock,
    random: Math.random,
    randomBytes: (count) => new Uint8Array(randomBytes(count)),
    soon: atTurnEnd,
    dialler: createDialler(),
    gauges: processGauges,
    memoryLimit: sizeBytes === 0 ? undefined : { sizeBytes, gauge: processMemoryGauge(sizeBytes) },
    descriptorsMax: descriptorsMax(),
  };
}

/** Removes the socket file that a killed proxy left behind. A socket in use, or any other kind of file, is kept. */
async function removeStaleSocket(path: string): Promise<void> {
  const stats = await lstat(path).catch(() => undefined);
  if (stats?.isSocket() !== true) return;
  const isStale = await new Promise<boolean>((resolve) => {
    const socket = connect(path, () => resolve(!socket.destroy()));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'));
  });
  if (isStale) await unlink(path).catch(() => {});
}
