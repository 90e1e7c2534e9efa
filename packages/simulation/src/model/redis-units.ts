/** Runs the product's Redis commands one at a time on a plain keyspace, and compares their replies with the node's. */
import { createHash } from 'node:crypto';
import type { Principal, Requester, RequestService } from '@holdfast/frontend';
import { Call, executableOf, idsOfKeys, type Keyspace, type Reply, ReplyWriter } from '@holdfast/redis/simulated';
import { ReplyError } from '@holdfast/redis/values';
import { type Resp, RespClient } from '../redis/resp-client.ts';
import type { PlainKeyspace } from './plain-keyspace.ts';

/** A command's lowercase name and its arguments, with one character per byte. */
export type Words = readonly string[];

/** What takes effect atomically: a command, a script or a transaction. */
export interface Unit {
  readonly principal: Principal;
  readonly database: number;
  readonly commands: readonly Words[];
  readonly isTransaction: boolean;
  /** The IDs that a transaction has watched. */
  readonly watched?: readonly string[] | undefined;
}

/**
 * Scripts that run the length-prefixed commands in ARGV. If the first is GET, they then loop long enough to trigger a
 * check of the script time limit. Each ends its reply with its own number, which shows if another ran in its place.
 */
export const scripts: readonly string[] = Array.from(
  { length: 6 },
  (_, number) => `local replies, at = {}, 1
while at <= #ARGV do
  local length = tonumber(ARGV[at])
  replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + length))
  at = at + length + 1
end
for i = 1, ARGV[2] == 'get' and 20000 or 0 do end
replies[#replies + 1] = ${number}
return replies`,
);
export const scriptShas: readonly string[] = scripts.map((text) => createHash('sha1').update(text).digest('hex'));

/** Rewrites an EVALSHA of one of `scripts` as EVAL, because nodes may send each other only the SHA-1. */
export function withScriptText(words: Words): Words {
  const [name = '', sha = '', ...rest] = words;
  const text = name.startsWith('evalsha') ? scripts[scriptShas.indexOf(sha)] : undefined;
  return text === undefined ? words : [name.replace('sha', ''), text, ...rest];
}

/** A stub with only the parts of the request service that key commands use. */
export const service = {
  clock: { monotonicMs: () => 0 },
  meter: { countLookup: () => {}, unsupported: { add: () => false } },
  audit: { action: () => {} },
  state: { committed: () => ({ version: 0 }) },
  refuse: () => ({ message: '' }),
} as unknown as RequestService;

const unordered = /^(smembers|sunion|sinter|sdiff|hgetall|hkeys|hvals|keys|[hsz]?scan)$/;
/** Maps each command that returns random members to a command that returns all members. */
const candidates: Readonly<Record<string, (key: string) => Words>> = {
  spop: (key) => ['smembers', key],
  srandmember: (key) => ['smembers', key],
  hrandfield: (key) => ['hgetall', key],
  zrandmember: (key) => ['zrange', key, '0', '-1', 'WITHSCORES'],
  randomkey: () => ['keys', '*'],
};
/** The columns that hold idle times, in the rows of XPENDING and XINFO CONSUMERS. */
const idleTimes: Readonly<Record<string, readonly number[]>> = { xpending: [2], CONSUMERS: [5, 7] };
/**
 * Tells whether a command that has created a key depends on its absence, given its arguments after the first.
 * The mixed workload never uses these options' names as values.
 */
const conditions: Readonly<Record<string, (options: Words) => boolean>> = {
  ...Object.fromEntries(['setnx', 'msetnx', 'hsetnx', 'renamenx', 'getset', 'move'].map((name) => [name, () => true])),
  set: (options) => ['NX', 'GET', 'IFNE'].some((option) => options.includes(option)),
  msetex: (options) => options.includes('NX'),
  copy: (options) => !options.includes('REPLACE'),
  restore: (options) => !options.includes('REPLACE'),
};
/** A policy refuses to create a deleted key with one of these types. */
const queueTypes: ReadonlySet<string | undefined> = new Set(['list', 'zset', 'stream']);
const writer = new ReplyWriter();

export function respOf(reply: Reply): Resp {
  writer.write(reply, 2);
  return RespClient.parse(writer.take().toString('latin1'));
}

/** @throws {ReplyError} NOPERM, or ERR for a key that is too long */
export function callOf({ principal, database }: Unit, words: Words): Call {
  const args = words.map((word) => Buffer.from(word, 'latin1'));
  const command = executableOf(args[0] as Buffer);
  return new Call({ principal, service } as Requester, command, args, idsOfKeys(command, args, database), database);
}

/** Computes the expected reply to a command, script or transaction. If several are valid, it prefers the actual one. */
export class UnitRun {
  /** A key that stays deleted, and that the unit has tried to create as a queue, or only because it was missing. */
  refusedId: string | undefined;
  /** The keys that the unit has read or watched. */
  readonly #tested: Set<string>;
  readonly #keyspace: PlainKeyspace;
  readonly #unit: Unit;
  readonly #isTimeExact: boolean;
  #isReadOnly = false;

  /** @param isTimeExact false if the node's clock may have been ahead of the keyspace's */
  constructor(keyspace: PlainKeyspace, unit: Unit, isTimeExact: boolean) {
    this.#keyspace = keyspace;
    this.#unit = unit;
    this.#isTimeExact = isTimeExact;
    this.#tested = new Set(unit.watched);
  }

  expect(actual: Resp): Resp {
    const { commands, isTransaction } = this.#unit;
    return isTransaction ? this.#expectAll(commands, actual) : this.#expect(commands[0] ?? [], actual);
  }

  #expectAll(commands: readonly Words[], actual: Resp): Resp[] {
    return commands.map((words, i) => this.#expect(words, Array.isArray(actual) ? actual[i] : undefined));
  }

  #expect(words: Words, actual: Resp): Resp {
    const [name = '', key = ''] = words;
    if (name === 'eval' || name === 'eval_ro') return this.#expectScript(words, actual);
    const expected = this.#run(words, name === 'spop' ? words.with(0, 'srandmember') : words);
    if (expected instanceof Error || actual instanceof Error) return expected;
    const all = candidates[name]?.(key);
    if (all !== undefined) {
      const [picked, offered] = [leaves(actual), leaves(this.#run(words, all))];
      if (picked.length !== leaves(expected).length || picked.some((item) => !offered.includes(item))) return expected;
      if (name !== 'spop' || picked.length === 0) return actual;
      return this.#run(['srem', key, ...picked.map(String)]) === picked.length ? actual : expected;
    }
    if (unordered.test(name)) return isSameReply(leaves(actual).sort(), leaves(expected).sort()) ? actual : expected;
    if (/^(dump|memory|object)$/.test(name)) return typeof actual === typeof expected ? actual : expected;
    const idleColumns = this.#isTimeExact ? undefined : idleTimes[name === 'xinfo' ? key : name];
    if (idleColumns && isSameReply(without(idleColumns, actual), without(idleColumns, expected))) return actual;
    const isLater = !this.#isTimeExact && /^p?ttl$/.test(name) && Number(actual) >= 0;
    return isLater && Number(actual) <= Number(expected) ? actual : expected;
  }

  #expectScript([name, text = '', keyCount, ...rest]: Words, actual: Resp): Resp {
    const commands: Words[] = [];
    for (let at = Number(keyCount); at < rest.length; at += Number(rest[at]) + 1)
      commands.push(rest.slice(at + 1, at + 1 + Number(rest[at])));
    this.#isReadOnly = name === 'eval_ro';
    const expected = this.#expectAll(commands, actual);
    this.#isReadOnly = false;
    return [...expected, scripts.indexOf(text)];
  }

  /** @param instead a read that the model runs in the command's place, and that therefore tests no key for the client */
  #run(words: Words, instead = words): Resp {
    try {
      if (this.#isReadOnly && executableOf(Buffer.from(words[0] ?? '')).access !== 'read') return new Error('ERR');
      const call = callOf(this.#unit, words);
      const run = instead === words ? call : callOf(this.#unit, instead);
      if (call.isRead) for (const id of call.keys) this.#tested.add(id);
      return respOf(run.run(this.#keyspace as unknown as Keyspace));
    } catch (error) {
      if (error instanceof ReplyError) return error;
      throw error;
    } finally {
      const isConditional = conditions[words[0] ?? '']?.(words.slice(2)) === true;
      const dropped = this.#keyspace.applyPolicies();
      this.refusedId ??= dropped.find(
        ({ id, type }) => isConditional || this.#tested.has(id) || queueTypes.has(type),
      )?.id;
    }
  }
}

/** Errors are compared by their first word. */
export function isSameReply(one: Resp, other: Resp): boolean {
  if (one instanceof Error && other instanceof Error) return one.message.split(' ')[0] === other.message.split(' ')[0];
  if (!Array.isArray(one) || !Array.isArray(other)) return one === other;
  return one.length === other.length && one.every((item, i) => isSameReply(item, other[i]));
}

function without(columns: readonly number[], rows: Resp): Resp {
  const isKept = (item: Resp, at: number): boolean => typeof item !== 'number' || !columns.includes(at);
  return Array.isArray(rows) ? rows.map((row) => (Array.isArray(row) ? row.filter(isKept) : row)) : rows;
}

function leaves(reply: Resp): Resp[] {
  return Array.isArray(reply) ? reply.flatMap(leaves) : reply === null ? [] : [reply];
}
