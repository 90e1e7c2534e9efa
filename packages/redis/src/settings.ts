import { isLoopback, splitHostPort } from '@holdfast/base';
import { isSocketPath } from '@holdfast/frontend';
import { invalid } from '@holdfast/protocol';

/** Settings of the Redis protocol listener. */
export interface RedisSettings {
  /** `host:port`; port 0 picks a free one. */
  readonly listen: string;
  /** `host:port` announced to Redis clients. Without it, a node that shuts down cannot redirect its clients to this node. */
  readonly advertise?: string | undefined;
  /** PEM file with the TLS certificate and its chain; requires `keyFile`. Default: no TLS. */
  readonly certificateFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /**
   * Lets clients on other hosts connect without TLS. Otherwise, listening beyond loopback requires `certificateFile`, and
   * the Sentinel port accepts only TLS from other hosts. Default false.
   */
  readonly plaintext?: boolean | undefined;
  /** PEM file with CA certificates. Redis and Sentinel clients then need a certificate that one of them has issued. */
  readonly clientCaFile?: string | undefined;
  /**
   * Closes connections idle for this long, rounded up to seconds, except subscribers and blocked clients. Default 0:
   * never.
   */
  readonly idleTimeoutMs?: number | undefined;
  /** Interval between checks for a renewed certificate, which is loaded without a restart. Default 10,000. */
  readonly certificateCheckMs?: number | undefined;
  /** `host:port` of the Redis Sentinel listener. Default: disabled. */
  readonly sentinel?: string | undefined;
  /** `host:port` at which clients reach the Sentinel port, if a port mapping changes it. */
  readonly sentinelAdvertise?: string | undefined;
  /** The master's name in SENTINEL MASTERS, ROLE and INFO. Default: `mymaster`. */
  readonly sentinelName?: string | undefined;
  /** Databases with eviction. The leader's setting applies, so use the same value on all nodes. Default: no eviction. */
  readonly caches?: readonly CacheSettings[] | undefined;
}

/** A database whose keys may be evicted. */
export interface CacheSettings {
  /** Database number, 1 to 15. Database 0 is shared with native clients and cannot be a cache. */
  readonly database: number;
  /** Limit on the total size of keys and values. Above it, the least recently used keys are evicted. */
  readonly sizeBytesMax: number;
  /** Keys without an expiry are evicted after being idle this long. Default: never. */
  readonly unusedMsMax?: number;
}

/**
 * Refuses to listen for other hosts without TLS, unless that was asked for. Refusing each connection instead would come too
 * late, because a client begins by sending its token.
 * @throws {RequestError} VALIDATION
 */
export function checkPlaintext({ listen, sentinel, certificateFile, keyFile, plaintext }: RedisSettings): void {
  if (plaintext === true || (certificateFile ?? keyFile) !== undefined) return;
  for (const [port, address] of Object.entries({ Redis: listen, Sentinel: sentinel })) {
    if (address === undefined || isSocketPath(address) || isLoopback(splitHostPort(address).host)) continue;
    throw invalid(
      `the ${port} port ${address} would accept tokens and data from other hosts in plaintext`,
      'specify --redis-cert and --redis-key, or listen on 127.0.0.1; on a network that you trust, allow plaintext with ' +
        '--redis-plaintext or HOLDFAST_REDIS_PLAINTEXT=true',
    );
  }
}
