/**
 * The protocol's version, by which clients decide what they may ask: new enough for all that is here, too old for what
 * came later.
 */
export const redisVersion = '7.2.4';
