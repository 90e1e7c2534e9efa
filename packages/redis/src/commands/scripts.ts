/** EVAL and SCRIPT. Scripts call the ordinary command functions, so only their effects are replicated. */

import { hasAccess, mayUseKey } from '@holdfast/frontend';
import type { Caller } from '../access/cluster-access.ts';
import type { ClientSession } from '../connection/client-session.ts';
import type { Keyspace } from '../execution/keyspace.ts';
import { afterPause, paced } from '../execution/pacing.ts';
import { requestStall } from '../execution/stalls.ts';
import { lua, type ScriptEnvironment } from '../lua/engine.ts';
import { shaOf } from '../lua/script-text.ts';
import { flagsOf } from '../lua/shebang.ts';
import { TimeLimit } from '../lua/time-limit.ts';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { type Call, type KeyCommand, wrongArity } from './call.ts';
import type { Command } from './definition.ts';
import { helpFor } from './help.ts';
import { countedKeys, idsOfKeys } from './key-positions.ts';
import { audit, mayUseChannel } from './permissions.ts';
import { scriptCaller } from './script-calls.ts';

export const SCRIPT_BYTES_MAX = 262_144;

const NO_SCRIPT = 'NOSCRIPT No matching script. Please use EVAL.';

/** Scripts that execute in one batch share a time limit. */
const timeLimits = new WeakMap<Keyspace, TimeLimit>();

const keys = countedKeys(2, 0);

function keyCountOf(call: Call): number {
  const count = call.number(2);
  if (count < 0) throw new ReplyError("ERR Number of keys can't be negative");
  if (count > call.args.length - 3) throw new ReplyError("ERR Number of keys can't be greater than number of args");
  return count;
}

/** Compiles and caches the script of an EVAL. Errors are ignored here, because executing the script reports them. */
function bindText(args: readonly Buffer[], session: ClientSession): readonly Buffer[] | Promise<readonly Buffer[]> {
  const { scripts } = session.server.shared;
  const source = args[1] ?? Buffer.alloc(0);
  if (source.length > SCRIPT_BYTES_MAX) return args;
  const cached = scripts.get(shaOf(source));
  if (cached !== undefined) return args.with(1, cached);
  return compile(source, session)
    .then(() => scripts.add(source))
    .then(
      () => args,
      () => args,
    );
}

/** Turns EVALSHA into EVAL, if any node has the script. A proxy that lacks the script forwards EVALSHA unchanged. */
export function bindSha(
  args: readonly Buffer[],
  session: Pick<ClientSession, 'server'>,
): readonly Buffer[] | Promise<readonly Buffer[]> {
  const { scripts } = session.server.shared;
  const sha = String(args[1]).toLowerCase();
  const withText = (source: Buffer | undefined): readonly Buffer[] =>
    source === undefined ? args : [Buffer.from(String(args[0]).replace(/sha/i, '')), source, ...args.slice(2)];
  const cached = scripts.get(sha);
  return cached === undefined ? scripts.fetch(sha).then(withText) : withText(cached);
}

const usage = ['LOAD <script>', 'EXISTS <sha1>...', 'FLUSH', 'KILL'];

export async function script(session: Caller, args: readonly Buffer[]): Promise<Reply> {
  const { scripts } = session.server.shared;
  const subcommand = String(args[1]).toLowerCase();
  const first = args[2];
  if (subcommand === 'kill') throw new ReplyError('NOTBUSY No scripts in execution right now.');
  if (subcommand === 'flush') {
    if (!/^(a?sync)?$/i.test(args.slice(2).join(' ')))
      throw new ReplyError('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
    audit(session.requester, 'script|flush');
    await scripts.clearEverywhere();
    return ok;
  }
  if (subcommand !== 'load' && subcommand !== 'exists') return helpFor(args, usage);
  if (first === undefined || (subcommand === 'load' && args.length > 3)) throw wrongArity(`script|${subcommand}`);
  if (subcommand === 'exists')
    return (await scripts.existAnywhere(args.slice(2).map((sha) => String(sha).toLowerCase()))).map(Number);
  await compile(first, session);
  await scripts.addEverywhere(first);
  return shaOf(first);
}

export function scriptsOver(commandOf: (name: Buffer) => Command | undefined): readonly Command[] {
  const evaluate: KeyCommand['run'] = (keyspace, call) => run(call.bytes(1), keyspace, call, commandOf);
  const evaluateUnknown: KeyCommand['run'] = (_, call) => {
    keyCountOf(call);
    throw new ReplyError(NO_SCRIPT);
  };
  return [
    { kind: 'keys', name: 'eval', arity: -3, ...keys, bind: bindText, access: 'write', run: evaluate },
    { kind: 'keys', name: 'evalsha', arity: -3, ...keys, bind: bindSha, access: 'write', run: evaluateUnknown },
    { kind: 'keys', name: 'eval_ro', arity: -3, ...keys, bind: bindText, access: 'read', run: evaluate },
    { kind: 'keys', name: 'evalsha_ro', arity: -3, ...keys, bind: bindSha, access: 'read', run: evaluateUnknown },
    {
      kind: 'connection',
      name: 'script',
      access: 'read',
      subcommandAccess: new Map([
        ['flush', 'admin'],
        ['kill', 'admin'],
      ]),
      arity: -2,
      isAlone: true,
      inTransaction: 'early',
      run: (session, args) => session.server.cluster.script(session, args),
    },
  ];
}

function compile(source: Buffer, { requester }: Caller): Promise<unknown> {
  const { clock } = requester.service;
  return afterPause(clock, 'local', () => {
    check(source);
    return paced(clock, () => lua.compile(source, new TimeLimit(clock)));
  });
}

/** Returns the script's flags. */
function check(source: Buffer): readonly string[] | undefined {
  if (source.length > SCRIPT_BYTES_MAX) {
    throw new ReplyError(`ERR script is too long: the limit is ${SCRIPT_BYTES_MAX} bytes; pass data as arguments`);
  }
  return flagsOf(source);
}

function run(source: Buffer, keyspace: Keyspace, call: Call, commandOf: (name: Buffer) => Command | undefined): Reply {
  const keyCount = keyCountOf(call);
  const declaresNoWrites = check(source)?.includes('no-writes');
  if (call.isRead && declaresNoWrites === false) {
    throw new ReplyError('ERR Can not execute a script with write flag using *_ro command.');
  }
  const caller = scriptCaller(keyspace, call, commandOf);
  const { clock } = call.requester.service;
  const limit =
    timeLimits.get(keyspace) ?? new TimeLimit(clock, keyspace.environment.tickMs, () => requestStall(keyspace.view));
  timeLimits.set(keyspace, limit);
  const { scripts, random } = keyspace.environment;
  const cached = scripts?.get(shaOf(source));
  const environment: ScriptEnvironment = {
    limit,
    random,
    onCompiled: () => {
      if (cached === undefined) scripts?.add(source);
    },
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
  };
  return paced(clock, () => lua.run(cached ?? source, call.args.slice(3), keyCount, environment));
}

function permits({ requester: { principal }, database }: Call, command: Command, args: readonly Buffer[]): boolean {
  if (!hasAccess(principal, command.access)) return false;
  if (/^s?publish$/.test(command.name)) return args[1] !== undefined && mayUseChannel(principal, args[1]);
  return command.kind !== 'keys' || idsOfKeys(command, args, database).every((id) => mayUseKey(principal, id));
}
