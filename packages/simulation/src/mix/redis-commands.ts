/** Generates random Redis commands on keys, covering their options. */
import { decodeStreamRow, formatStreamId } from '@holdfast/protocol';
import { commandGroups, type DumpedValue, encodePayload } from '@holdfast/redis/simulated';
import { encodeText, idOf, typeOf } from '@holdfast/redis/values';
import type { Words } from '../model/redis-units.ts';
import { bytesOf, type Inputs } from './inputs.ts';

const EXPIRY = 'EX s|PX ms|EXAT at|PXAT atms';
const TRIM = 'MAXLEN n|MAXLEN = 12|MINID id|MAXLEN ~ n LIMIT by';
const ZCOMBINE = '2 k k [WEIGHTS n n] [AGGREGATE SUM|AGGREGATE MIN|AGGREGATE MAX]';

/**
 * Argument syntax by command name. Lowercase words are placeholders: see `draws`. Exactly one of the alternatives in
 * parentheses is used, and at most one of those in brackets.
 */
const syntax: Readonly<Record<string, string>> = {
  'get getdel strlen incr decr hlen hgetall hkeys hvals llen scard smembers zcard type': 'k',
  'persist ttl pttl expiretime pexpiretime': 'k',
  'mget del unlink exists touch sunion sinter sdiff': 'k [k] [k]',
  'rename renamenx rpoplpush': 'k k',
  set: `any v [NX|XX|IFEQ v|IFNE v] [GET] [${EXPIRY}|KEEPTTL]`,
  getex: `k [${EXPIRY}|PERSIST]`,
  'setnx getset append delifeq': 'k v',
  delex: 'k [IFEQ v|IFNE v]',
  msetex: `(1 any v|2 any v any v) [NX|XX] [${EXPIRY}|KEEPTTL]`,
  setex: 'any s v',
  psetex: 'any ms v',
  'mset msetnx': 'any v [any v]',
  'getrange substr lrange ltrim zremrangebyrank': 'k i i',
  setrange: 'k n v',
  setbit: 'k by (0|1)',
  getbit: 'k by',
  bitcount: 'k [i i|i i BIT]',
  bitpos: 'k (0|1) [i|i i|i i BIT]',
  bitop: '(AND any k k|OR any k k|XOR any k k|NOT any k)',
  bitfield: 'k [OVERFLOW SAT|OVERFLOW FAIL] (SET|INCRBY) (u8|i16) n by [GET u8 n]',
  bitfield_ro: 'k GET (u8|i16) n',
  pfadd: 'hll [m|v v|names]',
  'pfcount pfmerge': 'hll [hll] [hll]',
  'incrby decrby': 'k by',
  incrbyfloat: 'k score',
  'hset hmset': 'k m v [m v|pairs]',
  hsetnx: 'k m v',
  'hdel hmget srem smismember zrem zmscore': 'k m [m]',
  hincrby: 'k m by',
  hincrbyfloat: 'k m score',
  'hget hexists hstrlen sismember zscore': 'k m',
  hrandfield: 'k [i|i WITHVALUES]',
  'hscan sscan zscan': 'k 0 [MATCH pattern] COUNT 1000',
  'lpush rpush lpushx rpushx': 'k (v|m) [v v v]',
  'lpop rpop spop zpopmin zpopmax': 'k [n]',
  lmpop: '2 k k (LEFT|RIGHT) [COUNT n]',
  lmove: 'k k (LEFT|RIGHT) (LEFT|RIGHT)',
  lset: 'k i v',
  lindex: 'k i',
  lpos: 'k m [RANK i] [COUNT n] [MAXLEN n]',
  linsert: 'k (BEFORE|AFTER) m v',
  lrem: 'k i m',
  'blpop brpop bzpopmin bzpopmax': 'k [k] wait',
  blmpop: 'wait 2 k k (LEFT|RIGHT) [COUNT n]',
  blmove: 'k k (LEFT|RIGHT) (LEFT|RIGHT) wait',
  brpoplpush: 'k k wait',
  sadd: 'k m [m|names]',
  smove: 'k k m',
  srandmember: 'k [i]',
  'sunionstore sinterstore sdiffstore': 'any k [k]',
  'sintercard zintercard': '2 k k [LIMIT n]',
  zadd: 'k [NX|XX] [GT|LT] [CH] (INCR score m|score m|score m score m|scored)',
  zincrby: 'k score m',
  zmpop: '2 k k (MIN|MAX) [COUNT n]',
  bzmpop: 'wait 2 k k (MIN|MAX) [COUNT n]',
  'zrank zrevrank': 'k m [WITHSCORE]',
  zrandmember: 'k [i|i WITHSCORES]',
  zrange: 'k (i i|bound bound BYSCORE|bound bound BYSCORE LIMIT n n|- + BYLEX) [REV] [WITHSCORES]',
  zrangestore: 'any k (i i|bound bound BYSCORE) [REV]',
  zrevrange: 'k i i [WITHSCORES]',
  'zrangebyscore zrevrangebyscore': 'k bound bound [WITHSCORES] [LIMIT n n]',
  'zcount zremrangebyscore': 'k bound bound',
  // Use only `-` and `+`: Redis defines other lexical ranges only if all scores are equal.
  'zrangebylex zlexcount zremrangebylex': 'k - +',
  zrevrangebylex: 'k + - [LIMIT n n]',
  'zunion zinter': `${ZCOMBINE} [WITHSCORES]`,
  'zunionstore zinterstore': `any ${ZCOMBINE}`,
  zdiff: '2 k k [WITHSCORES]',
  zdiffstore: 'any 2 k k',
  xadd: `k [NOMKSTREAM] [${TRIM}] (*|*|id|9-*) m v [m v]`,
  xtrim: `k (${TRIM})`,
  xlen: 'k',
  xdel: 'k id [id]',
  xrange: 'k (-|id) (+|id) [COUNT n]',
  xrevrange: 'k (+|id) (-|id) [COUNT n]',
  xsetid: 'k id [ENTRIESADDED by] [MAXDELETEDID id]',
  // BLOCK is omitted with `$` and with groups, where it is not atomic. The `streams` workload checks those cases.
  xread: '[COUNT n] (STREAMS k +|STREAMS k k 0 $|BLOCK 5 STREAMS k k id id|BLOCK 200 STREAMS k id)',
  xreadgroup: 'GROUP g m [COUNT n] [NOACK] STREAMS (k >|k >|k 0|k k > id)',
  xgroup: `(CREATE k g 0 MKSTREAM|CREATE k g 0|CREATE k g $|SETID k g id ENTRIESREAD n|DESTROY k g|CREATECONSUMER k g m|DELCONSUMER k g m)`,
  xack: 'k g id [id id]',
  xpending: 'k g [- + n|IDLE 0 id + n m]',
  xclaim: 'k g m (0|by) id [id] [IDLE by|TIME atms] [RETRYCOUNT n] [FORCE] [JUSTID] [LASTID id]',
  xautoclaim: 'k g m (0|by) (0|id) [COUNT n] [JUSTID]',
  xinfo: '(STREAM k|STREAM k FULL|GROUPS k|CONSUMERS k g)',
  sort: 'k [BY lookup|ALPHA] [LIMIT n n] [GET lookup] [ASC|DESC] [STORE any]',
  sort_ro: 'k [BY lookup|ALPHA] [GET lookup]',
  copy: 'k k [DB db] [REPLACE]',
  move: 'k db',
  dump: 'k',
  restore: 'any (0 payload|ms payload|atms payload ABSTTL|0 v) [REPLACE] [IDLETIME n|FREQ n]',
  memory: 'USAGE k',
  object: '(ENCODING|REFCOUNT) k',
  expire: 'k s [NX|XX|GT|LT]',
  pexpire: 'k ms [NX|XX|GT|LT]',
  expireat: 'k at [NX|XX|GT|LT]',
  pexpireat: 'k atms [NX|XX|GT|LT]',
  // These run only outside transactions and scripts.
  // PENDING and MACHINE need the key of a login record: see `racing-logins.ts`.
  'session.create': 'k user v PX ms [LIFETIME ms] [LIMIT n PREFIX prefix] [DEVICE m|AGENT m] [ADDRESS ip]',
  'session.check': 'k user [PX ms|KEEPTTL] [ADDRESS ip]',
  'session.end': 'k [REASON m]',
  'session.rename': 'k any user',
  'session.setuser': 'k (user|user|user|nobody) [LIMIT n|LIMIT n REJECT|LIMIT n PREFIX prefix]',
  'session.list': 'user [PREFIX prefix] [WITHVALUES] [WITHSTATE] [WITHADDRESSES]',
  'session.deluser': 'user [PREFIX prefix] [EXCEPT k] [REASON m]',
  // These are atomic only in a transaction or script.
  keys: 'pattern',
  scan: '0 [MATCH pattern] COUNT 1000 [TYPE HASH]',
  'dbsize randomkey flushdb flushall': '',
};

const types: Readonly<Record<string, string>> = {
  Strings: 'string',
  Hashes: 'hash',
  Lists: 'list',
  Sets: 'set',
  'Sorted sets': 'zset',
  Streams: 'stream',
};

export interface RedisCommand {
  readonly name: string;
  /** The command's category in the manual, such as "Strings". */
  readonly group: string;
  /** The parsed `syntax` of the command's arguments. */
  readonly parts: readonly { readonly isOptional: boolean; readonly alternatives: readonly Words[] }[];
}

export const redisCommands: readonly RedisCommand[] = Object.entries(syntax).flatMap(([names, text]) => {
  const parts = (text.match(/\[.*?\]|\(.*?\)|\S+/g) ?? []).map((part) => ({
    isOptional: part.startsWith('['),
    alternatives: part
      .replace(/[[\]()]/g, '')
      .split('|')
      .map((words) => words.split(' ')),
  }));
  return names.split(' ').map((name) => {
    const [group = ''] = Object.entries(commandGroups).find(([, all]) => all.some((each) => each.name === name)) ?? [];
    return { name, group, parts };
  });
});

const draws: Readonly<Record<string, (inputs: Inputs) => string | number | Words>> = {
  any: (inputs) => bytesOf(inputs.key()),
  hll: (inputs) =>
    bytesOf(inputs.key((key) => Buffer.from(inputs.session(key)?.data.subarray(0, 9) ?? 'HYLL').includes('HYLL'))),
  g: ({ random }) => random.pick(['mail', 'mail', 'audit']),
  id: (inputs) => inputs.random.pick([`9-${inputs.random.below(5)}`, ...entryIds(inputs)]),
  payload: (inputs) => encodePayload(drawDumped(inputs)).toString('latin1'),
  v: (inputs) => inputs.bytes(),
  m: (inputs) => bytesOf(inputs.name()),
  names: (inputs) => inputs.wideNames().slice(0, 16).map(bytesOf),
  pairs: (inputs) => inputs.wideNames().flatMap((name) => [bytesOf(name), '1']),
  scored: (inputs) =>
    inputs
      .wideNames()
      .slice(0, 16)
      .flatMap((name, i) => [String(i % 4), bytesOf(name)]),
  n: ({ random }) => 1 + random.below(3),
  i: ({ random }) => random.below(8) - 4,
  by: ({ random }) => random.below(1_000),
  score: ({ random }) => random.below(8) / 2,
  bound: ({ random }) => random.pick(['-inf', '0', '(1', '2', '+inf']),
  s: (inputs) => Math.ceil(inputs.ttlMs() / 1_000),
  ms: (inputs) => inputs.ttlMs(),
  at: (inputs) => Math.ceil((inputs.timeMs() + inputs.state.wallOffsetMs) / 1_000),
  atms: (inputs) => inputs.timeMs() + inputs.state.wallOffsetMs,
  wait: ({ random }) => random.pick([0.005, 0.03, 0.2]),
  db: ({ random }) => random.below(2),
  user: (inputs) => inputs.user(),
  ip: ({ random }) => random.pick(['192.0.2.1', '192.0.2.2', '::ffff:192.0.2.3', '2001:db8::4', 'unknown']),
  nobody: () => '',
  prefix: ({ random }) => random.pick(['a', 'a/', 'a/1', 'b/']),
  pattern: ({ random }) => random.pick(['*', 'a/*', '*1']),
  lookup: ({ random }) => random.pick(['a/*', 'b/*', 'a/*->1']),
};

/** A value with at most one member, which every variation of the limits allows. */
function drawDumped(inputs: Inputs): DumpedValue {
  const kind = inputs.random.pick(['whole', 'hash', 'set', 'list', 'zset'] as const);
  const data = encodeText(Buffer.from(inputs.bytes(), 'latin1'));
  if (kind === 'whole') return { kind, data };
  const name = Buffer.from(bytesOf(inputs.name()), 'latin1');
  return {
    kind,
    members: [{ name, value: kind === 'hash' ? data : new Uint8Array(0), score: Number(kind === 'zset') }],
  };
}

function entryIds(inputs: Inputs): string[] {
  const tree = inputs.session(inputs.key((key) => inputs.session(key)?.tree?.kind === 'stream'))?.tree;
  const rows = tree?.kind === 'stream' ? tree.members.map(decodeStreamRow) : [];
  return rows.flatMap((row) => ('id' in row ? formatStreamId(row.id) : []));
}

export function drawCommand(inputs: Inputs, { name, group, parts }: RedisCommand, database: number): Words {
  const suits = (key: string): boolean => {
    const session = inputs.session(idOf(database, Buffer.from(key)));
    if (types[group] === undefined) return session !== undefined;
    return session === undefined || (session.tree?.kind ?? typeOf(session.data)) === types[group];
  };
  const words = parts.flatMap(({ isOptional, alternatives }) =>
    isOptional && !inputs.option() ? [] : inputs.random.pick(alternatives),
  );
  const drawn = words.flatMap((word) => (word === 'k' ? bytesOf(inputs.key(suits)) : (draws[word]?.(inputs) ?? word)));
  return [name, ...drawn.map(String)];
}
