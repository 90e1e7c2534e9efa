/** The reported Redis version, by which clients choose commands. A higher one would invite unsupported commands. */
export const REDIS_VERSION = '7.2.4';

/**
 * HELLO reports a higher version, which redis-py requires for client-side caching. Clients choose commands by INFO's
 * version.
 */
export const HELLO_VERSION = '7.4.0';
