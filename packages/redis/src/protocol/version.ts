/**
 * The protocol's version, by which clients decide what they may ask: new enough for all that is here, too old for what
 * came later.
 */
export const redisVersion = '7.2.4';

/** redis-py enables its client-side cache only from this version. Clients that select commands by version read INFO. */
export const helloVersion = '7.4.0';
