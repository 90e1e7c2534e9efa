/**
 * Fuzzes the payload of RESTORE. A payload with a wrong checksum must be refused. Any client can compute a checksum, so
 * each mutation is also tried with the right one: RESTORE must then either change nothing, or write a value that
 * commands can use, that the log can hold, and that DUMP returns again.
 */
import { crc32 } from 'node:zlib';
import { rootPrincipal } from '@holdfast/frontend';
import { type CollectionKind, checkCommand, invalid, type StateView } from '@holdfast/protocol';
import { Keyspace, type Reply } from '@holdfast/redis/simulated';
import { ReplyError } from '@holdfast/redis/values';
import { newCollection } from '@holdfast/sessions';
import { callOf } from '../model/redis-units.ts';
import { STREAM_COMMANDS, STREAM_WRITES } from './read-values.ts';
import type { FuzzReader } from './reader.ts';

const PAGE_BYTES = 128;
const CHECKSUM_BYTES = 4;
const unit = { principal: rootPrincipal('fuzz'), database: 0, commands: [], isTransaction: true };
/** The commands that write a value of each type to the key `s`, and those that use it. */
const samples = {
  string: ['set s some\xfftext', 'get s|append s x'],
  hash: ['hset s a 1 \xff 2 __proto__ 3', 'hgetall s|hincrby s a 1|hdel s a'],
  set: ['sadd s a b \xff', 'smembers s|sadd s c|srem s a'],
  list: ['rpush s a b \xff a', 'lrange s 0 -1|lrem s 0 a'],
  zset: ['zadd s 0 a 1.5 b -inf \xff', 'zrange s 0 -1 WITHSCORES|zpopmin s'],
  stream: [STREAM_WRITES, STREAM_COMMANDS],
} as const;

function emptyKeyspace(): Keyspace {
  const view = {
    nowMs: 0,
    wallOffsetMs: 0,
    read: () => null,
    newCollection: (kind: CollectionKind) => newCollection(kind, PAGE_BYTES),
  };
  return new Keyspace(view as unknown as StateView, { random: () => 0, subscriberCount: () => 0, info: () => '' });
}

function run(keyspace: Keyspace, words: readonly string[]): Reply {
  try {
    return callOf(unit, words).run(keyspace);
  } catch (error) {
    if (error instanceof ReplyError) return error;
    throw error;
  }
}

const runAll = (keyspace: Keyspace, lines: string): Reply[] =>
  lines.split(/[|\n] */).map((line) => run(keyspace, line.split(' ')));
const restore = (keyspace: Keyspace, payload: Buffer): Reply =>
  run(keyspace, ['restore', 's', '0', payload.toString('latin1')]);
const dump = (keyspace: Keyspace): Buffer => run(keyspace, ['dump', 's']) as Buffer;

function withRightChecksum(payload: Buffer): Buffer {
  const [copy, end] = [Buffer.from(payload), payload.length - CHECKSUM_BYTES];
  if (end >= 0) copy.writeUInt32BE(crc32(copy.subarray(0, end)), end);
  return copy;
}

export function dumpReaders(): FuzzReader[] {
  return Object.entries(samples).map(([type, [writes, uses]]) => {
    const good = emptyKeyspace();
    runAll(good, writes);
    return {
      name: `dumped ${type}`,
      files: new Map([['payload', new Uint8Array(dump(good))]]),
      attempt: async (files) => attempt(Buffer.from(files.get('payload') ?? []), uses),
    };
  });
}

function attempt(mutated: Buffer, uses: string): string | undefined {
  const [payload, keyspace, second] = [withRightChecksum(mutated), emptyKeyspace(), emptyKeyspace()];
  if (!payload.equals(mutated) && !(restore(keyspace, mutated) instanceof Error)) return 'a wrong checksum passed';
  const reply = restore(keyspace, payload);
  const { operations } = keyspace.plan();
  if (reply instanceof Error) {
    if (operations.length > 0) return 'a refused payload has written';
    throw invalid(reply.message, 'dump the key again');
  }
  try {
    for (const operation of operations) if (operation.type === 'store') checkCommand(operation);
  } catch (error) {
    return `the value cannot be logged: ${error}`;
  }
  const again = dump(keyspace);
  if (restore(second, again) instanceof Error || !dump(second).equals(again)) return 'a second round trip differs';
  const failure = runAll(keyspace, uses).find((each) => each instanceof Error && /malformed/.test(each.message));
  return failure === undefined ? undefined : String(failure);
}
