/** Scripts in Lua: run here over the same functions as other commands, so they never become part of the replicated state. */

import { hasAccess, mayUseKey } from '@holdfast/frontend';
import { BoundedCache } from '../bounded-cache.ts';
import type { Keyspace } from '../execution/keyspace.ts';
import { LuaEngine, shaOf } from '../lua/engine.ts';
import { flagsOf } from '../lua/shebang.ts';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import type { Call, KeyCommand, KeyPlaces } from './call.ts';
import type { Command, ConnectionCommand } from './definition.ts';
import { idsOfKeys } from './key-places.ts';
import { integerIn, notInteger } from './numbers-in-text.ts';
import { audit, mayUseChannel } from './permissions.ts';
import { scriptCaller } from './script-calls.ts';
import { unknownSubcommand } from './server.ts';
import { redisVersion } from './server-info.ts';

const scriptsBytesMax = 4 * 1_048_576;
const scriptBytesMax = 262_144;

const noScript = 'NOSCRIPT No matching script. Please use EVAL.';

const lua = new LuaEngine(redisVersion, () => performance.now());

/** Keys stand behind their number. */
function keys(args: readonly Buffer[]): KeyPlaces {
  const count = integerIn(args[2] ?? Buffer.alloc(0));
  if (count === undefined) throw new ReplyError(notInteger);
  if (count < 0n) throw new ReplyError("ERR Number of keys can't be negative");
  if (Number(count) > args.length - 3) throw new ReplyError("ERR Number of keys can't be greater than number of args");
  return [3, 2 + Number(count), 1];
}

export function scriptsOver(commandOf: (name: Buffer) => Command | undefined): readonly Command[] {
  const scripts = new BoundedCache<string, Buffer>(scriptsBytesMax, ({ length }) => length + 256);

  const remember = (source: Buffer): string => {
    const sha = compile(source);
    if (scripts.get(sha) === undefined) scripts.set(sha, Buffer.from(source));
    return sha;
  };
  const evaluate: KeyCommand['run'] = (keyspace, call) => {
    compile(call.bytes(1));
    return run(call.bytes(1), keyspace, call, commandOf);
  };
  const evaluateKnown: KeyCommand['run'] = () => {
    throw new ReplyError(noScript);
  };
  /** Caches the script of EVAL, and turns EVALSHA of a cached script into EVAL. */
  const bind = (args: readonly Buffer[]): readonly Buffer[] => {
    const [name, script = Buffer.alloc(0), ...rest] = args;
    if (/sha/i.test(String(name))) {
      const source = scripts.get(script.toString('latin1').toLowerCase());
      return source === undefined ? args : [Buffer.from(String(name).replace(/sha/i, '')), source, ...rest];
    }
    try {
      remember(script);
    } catch {
      // Executing it reports the error.
    }
    return args;
  };

  const script: ConnectionCommand['run'] = ({ requester }, args) => {
    const subcommand = String(args[1]).toLowerCase();
    if (subcommand === 'load' && args[2] !== undefined) return remember(args[2]);
    if (subcommand === 'exists') return args.slice(2).map((sha) => (scripts.get(String(sha).toLowerCase()) ? 1 : 0));
    if (subcommand === 'kill') throw new ReplyError('NOTBUSY No scripts in execution right now.');
    if (subcommand !== 'flush') throw unknownSubcommand('script', args);
    audit(requester, 'script|flush');
    scripts.clear();
    return ok;
  };

  return [
    { kind: 'keys', name: 'eval', arity: -3, keys, bind, access: 'write', run: evaluate },
    { kind: 'keys', name: 'evalsha', arity: -3, keys, bind, access: 'write', run: evaluateKnown },
    { kind: 'keys', name: 'eval_ro', arity: -3, keys, bind, access: 'read', run: evaluate },
    { kind: 'keys', name: 'evalsha_ro', arity: -3, keys, bind, access: 'read', run: evaluateKnown },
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

/** Returns the script's SHA-1. */
function compile(source: Buffer): string {
  if (source.length > scriptBytesMax) {
    throw new ReplyError(`ERR script is too long: the limit is ${scriptBytesMax} bytes; pass data as arguments`);
  }
  flagsOf(source);
  const sha = shaOf(source);
  lua.compile(source, sha);
  return sha;
}

function run(source: Buffer, keyspace: Keyspace, call: Call, commandOf: (name: Buffer) => Command | undefined): Reply {
  const declaresNoWrites = flagsOf(source)?.includes('no-writes');
  if (call.isRead && declaresNoWrites === false) {
    throw new ReplyError('ERR Can not execute a script with write flag using *_ro command.');
  }
  const caller = scriptCaller(keyspace, call, commandOf);
  return lua.run(source, call.args.slice(3), Number(call.integer(2)), {
    random: keyspace.environment.random,
    call: (args) => {
      if (declaresNoWrites && args[0] !== undefined && commandOf(args[0])?.access === 'write') {
        throw new ReplyError('ERR Write commands are not allowed from read-only scripts.');
      }
      return caller(args);
    },
    permits: (args) => {
      const command = args[0] && commandOf(args[0]);
      return command && permits(call, command, args);
    },
  });
}

function permits({ requester: { principal }, database }: Call, command: Command, args: readonly Buffer[]): boolean {
  if (!hasAccess(principal, command.access)) return false;
  if (command.name === 'publish') return args[1] !== undefined && mayUseChannel(principal, args[1]);
  return command.kind !== 'keys' || idsOfKeys(command, args, database).every((id) => mayUseKey(principal, id));
}
