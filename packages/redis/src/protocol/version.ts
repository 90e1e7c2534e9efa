/** The reported Redis version, by which clients choose commands. A higher one would invite unsupported commands. */
export const REDIS_VERSION = '7.2.4';

/** redis-py enables its client-side cache only from this version. Clients that select commands by version read INFO. */
export const HELLO_VERSION = '7.4.0';
