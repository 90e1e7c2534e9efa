/** Request limits. Where Redis has the same limit, its value is used. */
import { Threshold } from '@holdfast/base';
import { limits } from '@holdfast/protocol';

export const keyBytesMax = 32_768;
/** Keys in one atomic write. Executing and applying it block the event loop, which must not cause an election. */
export const writtenKeysMax = 25_000;
export const writtenKeys = new Threshold('redis.writtenKeys', writtenKeysMax, [2, 6]);
/** The collection members that one atomic write may change, to bound its blocking time. Removing a range counts as one. */
export const changedMembersMax = 300_000;
export const changedMembers = new Threshold('redis.changedMembers', changedMembersMax, [2, 32]);
export const argumentsMax = 1_048_576;
/** A longer argument closes the connection. */
export const argumentBytesMax = 512 * 1_048_576;
/** Limits an inline command, and the header of an array or argument. */
export const lineBytesMax = 65_536;
/** A larger request is read to its end, discarded and refused. */
export const requestBytesMax = limits.transactionBytesMax;
/** Replies need their own limit: a short request can name a large value a million times. */
export const replyBytesMax = 256 * 1_048_576;
/** Unauthenticated clients get little memory. */
export const UNAUTHENTICATED_ARGUMENTS_MAX = 10;
export const UNAUTHENTICATED_ARGUMENT_BYTES_MAX = 16_384;
/** Limits a channel or pattern. It fits `__keyspace@15__:` plus the longest key. */
export const channelBytesMax = keyBytesMax + 1_024;
export const messageBytesMax = 8 * 1_048_576;

/** How much input a connection buffers ahead of execution. */
export const readAheadBytes = 1_048_576;
