/** The reported Redis version, by which clients choose commands. A higher one would invite unsupported commands. */
export const REDIS_VERSION = '7.2.4';

/**
 * The version in the Redis port's HELLO. It is higher, because redis-py enables client-side caching only from this
 * version on. This is safe, because clients choose commands by the version in INFO.
 */
export const HELLO_VERSION = '7.4.0';
