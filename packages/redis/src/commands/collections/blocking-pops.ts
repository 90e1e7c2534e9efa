/**
 * Blocking pops. Their `run` functions try to pop once, and never wait. A transaction or script makes only that one
 * attempt. For a standalone command, `blocking/pop-waiters.ts` waits and decides when to call `run`.
 */
import type { Keyspace } from '../../execution/keyspace.ts';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import { type BlockingPop, Call, type KeyCommand, writesKey, writesMembers } from '../call.ts';
import { countedKeys } from '../key-positions.ts';
import { parseLongDouble } from '../long-double.ts';
import { INTEGER_MAX } from '../numbers-in-text.ts';
import { isSecondOf, multiPopOptions } from './arguments.ts';
import { ends, lmove, lmpop, rpoplpush } from './lists.ts';
import { extremes, zmpop } from './sorted-sets.ts';

type PoppedType = keyof typeof multiPops;

const multiPops = { list: { run: lmpop, ends }, zset: { run: zmpop, ends: extremes } } as const;

/** Parses a timeout in seconds, where 0 means none. @throws {ReplyError} */
function timeoutMsAt(call: Call, at: number): number {
  const seconds = parseLongDouble(call.bytes(at));
  if (seconds === undefined) throw new ReplyError('ERR timeout is not a float or out of range');
  if (seconds === 'infinite' || 1_000n * seconds.numerator > INTEGER_MAX * seconds.denominator) {
    throw new ReplyError('ERR timeout is out of range');
  }
  const timeoutMs = Math.ceil(Number((1_000_000_000n * seconds.numerator) / seconds.denominator) / 1_000_000);
  if (timeoutMs < 0) throw new ReplyError('ERR timeout is negative');
  return seconds.numerator > 0n ? Math.max(1, timeoutMs) : Number.POSITIVE_INFINITY;
}

function withArguments({ requester, command, args, keys, database }: Call, rest: readonly Buffer[]): Call {
  return new Call(requester, command, args.slice(0, 1).concat(rest), keys, database);
}

/** Makes `run` validate the timeout too, although it never waits. */
function behavior(blocking: (call: Call) => BlockingPop, attempt: KeyCommand['run']) {
  const run = (keyspace: Keyspace, call: Call): Reply => {
    blocking(call);
    return attempt(keyspace, call);
  };
  return { blocking, run };
}

/** Defines a command that takes `KEY... TIMEOUT`. It runs LMPOP or ZMPOP, and flattens the reply. */
function singlePop(name: string, type: PoppedType, end: string): KeyCommand {
  const blocking = (call: Call) => ({
    type,
    ids: call.keys,
    count: 1,
    timeoutMs: timeoutMsAt(call, call.args.length - 1),
  });
  const attempt = (keyspace: Keyspace, call: Call): Reply => {
    const keys = call.args.slice(1, -1);
    const args = [Buffer.from(String(keys.length)), ...keys, Buffer.from(end)];
    const reply = multiPops[type].run(keyspace, withArguments(call, args));
    return Array.isArray(reply) ? reply.flat(2) : reply;
  };
  return { ...writesMembers, name, arity: -3, keys: [1, -2, 1], ...behavior(blocking, attempt) };
}

/** Defines a command that takes `TIMEOUT`, then the arguments of LMPOP or ZMPOP. */
function multiPop(name: string, type: PoppedType): KeyCommand {
  const { run, ends } = multiPops[type];
  const withoutTimeout = (call: Call): Call => withArguments(call, call.args.slice(2));
  const blocking = (call: Call) => {
    const { count } = multiPopOptions(withoutTimeout(call), ends);
    return { type, ids: call.keys, count, timeoutMs: timeoutMsAt(call, 1) };
  };
  const attempt: KeyCommand['run'] = (keyspace, call) => run(keyspace, withoutTimeout(call));
  return { ...writesMembers, name, arity: -5, ...countedKeys(2, 0), ...behavior(blocking, attempt) };
}

/** Defines a command that takes the arguments of LMOVE or RPOPLPUSH, then `TIMEOUT`. */
function move(name: string, arity: number, attempt: KeyCommand['run']): KeyCommand {
  const blocking = (call: Call): BlockingPop => {
    for (let at = 3; at < arity - 1; at += 1) isSecondOf(call, at, ends);
    return { type: 'list', ids: [call.key], count: 1, timeoutMs: timeoutMsAt(call, arity - 1) };
  };
  return { ...writesKey, name, arity, keys: [1, 2, 1], ...behavior(blocking, attempt) };
}

export const blockingListPops: readonly KeyCommand[] = [
  singlePop('blpop', 'list', 'LEFT'),
  singlePop('brpop', 'list', 'RIGHT'),
  multiPop('blmpop', 'list'),
  move('blmove', 6, lmove),
  move('brpoplpush', 4, rpoplpush),
];

export const blockingSortedSetPops: readonly KeyCommand[] = [
  singlePop('bzpopmin', 'zset', 'MIN'),
  singlePop('bzpopmax', 'zset', 'MAX'),
  multiPop('bzmpop', 'zset'),
];
