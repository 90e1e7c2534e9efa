/** What one request may be. Where Redis has the same limit, it is that of Redis. */
import { Threshold } from '@holdfast/base';
import { limits } from '@holdfast/protocol';

export const keyBytesMax = 32_768;
/** Keys in one atomic write. Executing and applying it block the event loop, which must not cause an election. */
export const writtenKeysMax = 25_000;
export const writtenKeys = new Threshold('redis.writtenKeys', writtenKeysMax, [2, 6]);
/** Members that one atomic write changes in trees, for the same reason. Removing a range counts as one. */
export const changedMembersMax = 300_000;
export const changedMembers = new Threshold('redis.changedMembers', changedMembersMax, [2, 32]);
/** Arguments of one request. */
export const argumentsMax = 1_048_576;
/** One argument; longer ones end the connection. */
export const argumentBytesMax = 512 * 1_048_576;
/** A line: an inline command, or the head of an array or of an argument. */
export const lineBytesMax = 65_536;
/** Arguments of one request are kept up to here. Beyond, the request is read to its end and refused, as no command takes it. */
export const requestBytesMax = limits.transactionBytesMax;
/** A short request can ask for a large value a million times. */
export const replyBytesMax = 256 * 1_048_576;
/** Who has not shown yet that it may ask is given little memory. */
export const strangerArgumentsMax = 10;
export const strangerArgumentBytesMax = 16_384;
/** A channel or a pattern: room for the longest key behind `__keyspace@15__:`. */
export const channelBytesMax = keyBytesMax + 1_024;
export const messageBytesMax = 8 * 1_048_576;

/** Requests that a connection receives ahead of their execution. */
export const readAheadBytes = 1_048_576;
