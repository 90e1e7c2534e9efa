/** Request and reply limits. */
import { Threshold } from '@holdfast/base';
import { limits } from '@holdfast/protocol';

export const KEY_BYTES_MAX = 32_768;
/** The most keys in one atomic write. A larger write could block the event loop long enough to cause an election. */
export const WRITTEN_KEYS_MAX = 25_000;
export const writtenKeys = new Threshold('redis.writtenKeys', WRITTEN_KEYS_MAX, [2, 6]);
/**
 * How many members of tree-backed collections (all but small hashes and sets) one atomic write may change, to bound its
 * blocking time. Removing a range is one change. Sorted-set changes count double.
 */
export const CHANGED_MEMBERS_MAX = 300_000;
export const changedMembers = new Threshold('redis.changedMembers', CHANGED_MEMBERS_MAX, [2, 32]);
export const ARGUMENTS_MAX = 1_048_576;
/** A longer argument closes the connection. */
export const ARGUMENT_BYTES_MAX = 512 * 1_048_576;
/** Limits an inline command, and the header of an array or argument. */
export const LINE_BYTES_MAX = 65_536;
/** A larger request is read to its end, discarded and refused. */
export const REQUEST_BYTES_MAX = limits.transactionBytesMax;
/** Replies need their own limit: a short request can name a large value a million times. */
export const REPLY_BYTES_MAX = 256 * 1_048_576;
/** Unauthenticated clients get little memory. */
export const UNAUTHENTICATED_ARGUMENTS_MAX = 10;
export const UNAUTHENTICATED_ARGUMENT_BYTES_MAX = 16_384;
/** Limits a channel or pattern. It fits `__keyspace@15__:` plus the longest key. */
export const CHANNEL_BYTES_MAX = KEY_BYTES_MAX + 1_024;
export const MESSAGE_BYTES_MAX = 8 * 1_048_576;

/** How much input a connection normally buffers ahead of execution. */
export const READ_AHEAD_BYTES = 1_048_576;
