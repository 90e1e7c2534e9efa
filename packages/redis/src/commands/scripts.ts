/** Scripts in Lua: run here over the same functions as other commands, so they never become part of the replicated state. */

import { createHash } from 'node:crypto';
import { Interpreter } from '../lua/interpreter.ts';
import { cjson } from '../lua/json.ts';
import { library, tableOf, textArgument } from '../lua/library.ts';
import { parse } from '../lua/parser.ts';
import type { Block } from '../lua/syntax.ts';
import { LuaError, type LuaFunction, type LuaValue, Table } from '../lua/values.ts';
import { MapReply, ok, PairsReply, type Reply, ReplyError, SetReply, Status } from '../protocol/reply.ts';
import { type Keyspace, notLoaded } from '../work/keyspace.ts';
import type { KeyCommand, KeyPlaces } from './call.ts';
import { Call } from './call.ts';
import type { Command, ConnectionCommand } from './definition.ts';
import { idsOfKeys } from './key-places.ts';
import { integerIn, integerMin, notInteger } from './numbers-in-text.ts';
import { audit } from './permissions.ts';
import { timeReply, unknownSubcommand } from './server.ts';

/** Scripts that this node remembers; of more the oldest are forgotten, and clients send them again. */
const scriptsMax = 4_096;
/** The same for their texts together, and the limit of one. Parsed, they take many times as much. */
const scriptsBytesMax = 4 * 1_048_576;
const scriptBytesMax = 262_144;

/** Tables within tables: one may hold itself. */
const replyDepthMax = 100;

const noScript = 'NOSCRIPT No matching script. Please use EVAL.';

function shaOf(source: Uint8Array | string): string {
  return createHash('sha1').update(source).digest('hex');
}

/** Keys stand behind their number. */
function keys(args: readonly Buffer[]): KeyPlaces {
  const count = integerIn(args[2] ?? Buffer.alloc(0));
  if (count === undefined) throw new ReplyError(notInteger);
  if (count < 0n) throw new ReplyError("ERR Number of keys can't be negative");
  if (Number(count) > args.length - 3) throw new ReplyError("ERR Number of keys can't be greater than number of args");
  return [3, 2 + Number(count), 1];
}

export function scriptsOver(commandOf: (name: Buffer) => Command | undefined): readonly Command[] {
  const scripts = new Map<string, { readonly block: Block; readonly sizeBytes: number }>();
  let totalBytes = 0;

  const remember = (source: Buffer): { readonly sha: string; readonly block: Block } => {
    const sha = shaOf(source);
    let block = scripts.get(sha)?.block;
    if (block === undefined) {
      block = compiled(source);
      scripts.set(sha, { block, sizeBytes: source.length });
      totalBytes += source.length;
      for (const [oldest, { sizeBytes }] of scripts) {
        if (scripts.size <= scriptsMax && totalBytes <= scriptsBytesMax) break;
        scripts.delete(oldest);
        totalBytes -= sizeBytes;
      }
    }
    return { sha, block };
  };
  const evaluate: KeyCommand['run'] = (keyspace, call) => run(remember(call.bytes(1)).block, keyspace, call, commandOf);
  const evaluateKnown: KeyCommand['run'] = (keyspace, call) => {
    const block = scripts.get(call.bytes(1).toString('latin1').toLowerCase())?.block;
    if (block === undefined) throw new ReplyError(noScript);
    return run(block, keyspace, call, commandOf);
  };

  const script: ConnectionCommand['run'] = ({ requester }, args) => {
    const subcommand = String(args[1]).toLowerCase();
    if (subcommand === 'load' && args[2] !== undefined) return remember(args[2]).sha;
    if (subcommand === 'exists') return args.slice(2).map((sha) => (scripts.has(String(sha).toLowerCase()) ? 1 : 0));
    if (subcommand === 'kill') throw new ReplyError('NOTBUSY No scripts in execution right now.');
    if (subcommand !== 'flush') throw unknownSubcommand('script', args);
    audit(requester, 'script|flush');
    scripts.clear();
    totalBytes = 0;
    return ok;
  };

  return [
    { kind: 'keys', name: 'eval', arity: -3, keys, access: 'write', run: evaluate },
    { kind: 'keys', name: 'evalsha', arity: -3, keys, access: 'write', run: evaluateKnown },
    { kind: 'keys', name: 'eval_ro', arity: -3, keys, access: 'read', run: evaluate },
    { kind: 'keys', name: 'evalsha_ro', arity: -3, keys, access: 'read', run: evaluateKnown },
    {
      kind: 'connection',
      name: 'script',
      access: 'read',
      subcommandAccess: new Map([
        ['flush', 'admin'],
        ['kill', 'admin'],
      ]),
      arity: -2,
      inTransaction: 'early',
      run: script,
    },
  ];
}

function compiled(source: Buffer): Block {
  if (source.length > scriptBytesMax) {
    throw new ReplyError(
      `ERR script is too long: at most ${scriptBytesMax} bytes are possible; pass data as arguments`,
    );
  }
  try {
    return parse(source.toString('latin1').replace(/^#!lua[^\n]*/, ''));
  } catch (error) {
    if (error instanceof LuaError) throw new ReplyError(`ERR Error compiling script (new function): ${error.message}`);
    throw error;
  }
}

function run(block: Block, keyspace: Keyspace, call: Call, commandOf: (name: Buffer) => Command | undefined): Reply {
  const texts = call.args.slice(3).map((arg) => arg.toString('latin1'));
  const keyCount = Number(call.integer(2));
  const callRedis: LuaFunction = (...args) => [scriptValueOf(askedBy(args, keyspace, call, commandOf))];
  const tryRedis: LuaFunction = (...args) => {
    try {
      return callRedis(...args);
    } catch (error) {
      if (error instanceof ReplyError) return [tableOf({ err: error.message })];
      throw error;
    }
  };
  const redis = tableOf({
    call: callRedis,
    pcall: tryRedis,
    error_reply: (text) => [tableOf({ err: withCode(textArgument(text)) })],
    status_reply: (text) => [tableOf({ ok: textArgument(text) })],
    sha1hex: (text) => [shaOf(Buffer.from(textArgument(text), 'latin1'))],
    // What Redis would write about a script is nobody's to read here.
    log: () => [],
    replicate_commands: () => [true],
    set_repl: () => [],
    ...{ LOG_DEBUG: 0, LOG_VERBOSE: 1, LOG_NOTICE: 2, LOG_WARNING: 3 },
  });
  const args = { KEYS: Table.of(texts.slice(0, keyCount)), ARGV: Table.of(texts.slice(keyCount)) };
  // Valkey calls the same `server`.
  const names = { ...args, redis, server: redis, cjson, pcall };
  try {
    return replyOf(new Interpreter().run(block, { ...library, ...names })[0]);
  } catch (error) {
    if (!(error instanceof LuaError)) throw error;
    const raised = error.value instanceof Table ? error.value.get('err') : undefined;
    throw new ReplyError(typeof raised === 'string' ? raised : `ERR ${error.message}`);
  }
}

/** As in Lua, but that a script cannot keep a key from being read. */
const pcall: LuaFunction = (callee, ...args) => {
  try {
    if (typeof callee !== 'function') throw new LuaError('attempt to call a value that is no function');
    return [true, ...callee(...args)];
  } catch (error) {
    if (error === notLoaded) throw error;
    if (error instanceof ReplyError) return [false, tableOf({ err: error.message })];
    if (error instanceof LuaError) return [false, error.value];
    throw error;
  }
};

function askedBy(
  values: readonly LuaValue[],
  keyspace: Keyspace,
  { requester, database, isRead }: Call,
  commandOf: (name: Buffer) => Command | undefined,
): Reply {
  if (values.length === 0) throw new ReplyError('ERR Please specify at least one argument for this redis.call()');
  const args = values.map((value) => {
    if (typeof value !== 'string' && typeof value !== 'number') {
      throw new ReplyError('ERR Lua redis lib command arguments must be strings or integers');
    }
    return Buffer.from(typeof value === 'number' ? numberText(value) : value, 'latin1');
  });
  const command = commandOf(args[0] ?? Buffer.alloc(0));
  if (command === undefined) throw new ReplyError('ERR Unknown Redis command called from script');
  const { arity, name } = command;
  if (arity < 0 ? args.length < -arity : args.length !== arity) {
    throw new ReplyError('ERR Wrong number of args calling Redis command from script');
  }
  if (name === 'time') return timeReply(keyspace.nowMs);
  if (command.kind !== 'keys' || name.startsWith('eval')) {
    throw new ReplyError(`ERR This Redis command is not allowed from script: ${name}`);
  }
  if (isRead && command.access !== 'read') {
    throw new ReplyError('ERR Write commands are not allowed from read-only scripts.');
  }
  return new Call(requester, command, args, idsOfKeys(command, args, database), database).run(keyspace);
}

/** Whole numbers of 64 bits as such. */
function numberText(value: number): string {
  return Number.isInteger(value) && Math.abs(value) < 2 ** 63 ? BigInt(value).toString() : String(value);
}

/** The first of several words is the code. */
function withCode(message: string): string {
  const text = message.replace(/^-/, '');
  return text.includes(' ') ? text : `ERR ${text}`;
}

/** A reply as a script sees it. */
function scriptValueOf(reply: Reply): LuaValue {
  if (typeof reply === 'number' || typeof reply === 'bigint') return Number(reply);
  if (typeof reply === 'string') return Buffer.from(reply).toString('latin1');
  if (reply instanceof Uint8Array) return Buffer.from(reply).toString('latin1');
  if (reply instanceof Status) return tableOf({ ok: reply.text });
  if (reply instanceof MapReply || reply instanceof SetReply) return Table.of(reply.items.map(scriptValueOf));
  if (reply instanceof PairsReply) return Table.of(reply.pairs.flat().map(scriptValueOf));
  return Array.isArray(reply) ? Table.of(reply.map(scriptValueOf)) : false;
}

function replyOf(value: LuaValue, depth = 0): Reply {
  if (depth > replyDepthMax) throw new ReplyError('ERR reached lua stack limit');
  // What no integer of 64 bits can be is the lowest of them, as in Redis.
  if (typeof value === 'number') return Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : integerMin;
  if (typeof value === 'string') return Buffer.from(value, 'latin1');
  if (value === true) return 1;
  if (!(value instanceof Table)) return null;
  const [failed, status] = [value.get('err'), value.get('ok')];
  if (typeof failed === 'string') throw new ReplyError(failed);
  if (typeof status === 'string') return new Status(status.replace(/[\r\n]/g, ' '));
  const end = value.list.indexOf(undefined);
  return (end < 0 ? value.list : value.list.slice(0, end)).map((item) => replyOf(item, depth + 1));
}
