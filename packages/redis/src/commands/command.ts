/** COMMAND, which lists the commands with the flags and key positions by which clients route them. */
import { type Reply, ReplyError, Status } from '../protocol/reply.ts';
import { fitsArity, type KeyPositions } from './call.ts';
import type { Command, ConnectionCommand } from './definition.ts';
import { helpFor } from './help.ts';
import { keyPositionsOf } from './key-positions.ts';
import { sessionCommands } from './sessions/index.ts';
import { subcommands } from './subcommands.ts';

const noKeys: KeyPositions = [0, 0, 0];
/** The commands of other kinds than `keys` that cluster clients route by a key, a user or a shard channel. */
const routedBy = new Map<string, KeyPositions>([
  ['watch', [1, -1, 1]],
  // SESSION.RENAME names only its first key, because clients refuse keys in different slots.
  ...sessionCommands.map(({ name }): [string, KeyPositions] => [name, [1, 1, 1]]),
  ['spublish', [1, 1, 1]],
  ['ssubscribe', [1, -1, 1]],
  ['sunsubscribe', [1, -1, 1]],
]);
/** redis-py routes a command with the flag `pubsub` by its channel, and cannot send it otherwise. */
const aboutChannels = /^(s?publish|[ps]?(un)?subscribe|pubsub)$/;

function flagsOf(command: Command): string[] {
  const { name } = command;
  if (command.kind === 'connection') return aboutChannels.test(name) ? ['pubsub'] : [];
  // In Redis, a script that may write has neither flag.
  const flags = command.access === 'read' ? ['readonly'] : name.startsWith('eval') ? [] : ['write'];
  if (command.kind === 'database') return flags;
  if (command.blocking !== undefined) flags.push('blocking');
  // Redis flags SORT_RO for the keys that its BY and GET patterns name.
  if (command.movableKeys !== undefined || name === 'sort_ro') flags.push('movablekeys');
  return flags;
}

function positionsOf(command: Command): KeyPositions {
  const keys = command.kind === 'keys' ? command.keys : routedBy.get(command.name);
  return keys === undefined || keys[1] === 0 ? noKeys : keys;
}

function entryOf(name: string, arity: number, flags: readonly string[], keys: KeyPositions, own: Reply = []): Reply {
  return [name, arity, flags.map((flag) => new Status(flag)), ...keys, [], [], [], own];
}

/** As in Redis, a command with subcommands leaves its flags and keys to them. */
function describe(command: Command): Reply {
  const { name, arity } = command;
  const own = subcommands.get(name);
  if (own === undefined) return entryOf(name, arity, flagsOf(command), positionsOf(command));
  const entries = Array.from(own.keys(), (subcommand) => describeSubcommand(command, subcommand));
  return entryOf(name, arity, [], noKeys, entries);
}

function describeSubcommand(command: Command, subcommand: string): Reply {
  const [name, arity] = [`${command.name}|${subcommand}`, subcommands.get(command.name)?.get(subcommand)];
  if (arity === undefined) return null;
  if (subcommand === 'help') return entryOf(name, arity, [], noKeys);
  return entryOf(name, arity, name === 'function|flush' ? ['write'] : flagsOf(command), positionsOf(command));
}

function describeNamed(all: ReadonlyMap<string, Command>, name: string): Reply {
  const [base = '', subcommand] = name.split('|');
  const command = all.get(base);
  if (command === undefined) return null;
  return subcommand === undefined ? describe(command) : describeSubcommand(command, subcommand);
}

function keysOf(all: ReadonlyMap<string, Command>, args: readonly Buffer[]): Reply {
  const [name = '', subcommand = ''] = args.slice(0, 2).map((arg) => String(arg).toLowerCase());
  const command = all.get(name);
  const own = subcommands.get(name);
  const arity = own === undefined ? command?.arity : own.get(subcommand);
  if (command === undefined || arity === undefined) throw new ReplyError('ERR Invalid command specified');
  const hasKeys = command.kind === 'keys' || (routedBy.has(name) && !aboutChannels.test(name));
  if (!hasKeys || (own !== undefined && subcommand === 'help'))
    throw new ReplyError('ERR The command has no key arguments');
  if (!fitsArity(arity, args)) throw new ReplyError('ERR Invalid number of arguments specified for command');
  const positions = keyPositionsOf(command.kind === 'keys' ? command : { keys: positionsOf(command) }, args);
  const keys = positions.flatMap((at) => args[at] ?? []);
  // Only a script may have no keys.
  if (keys.length > 0 || name.startsWith('eval')) return keys;
  throw new ReplyError('ERR Invalid arguments specified for command');
}

export function commandOver(all: ReadonlyMap<string, Command>): ConnectionCommand {
  const run: ConnectionCommand['run'] = (_, args) => {
    const subcommand = String(args[1] ?? '').toLowerCase();
    const names = args.slice(2).map((name) => String(name).toLowerCase());
    const known = [...all.values()];
    if (subcommand === '') return known.map(describe);
    if (subcommand === 'count') return known.length;
    if (subcommand === 'list') return known.map(({ name }) => name);
    if (subcommand === 'getkeys' && args.length > 2) return keysOf(all, args.slice(2));
    if (subcommand !== 'info') return helpFor(args, ['COUNT', 'LIST', 'INFO [<name>...]', 'GETKEYS <command>']);
    return names.length === 0 ? known.map(describe) : names.map((name) => describeNamed(all, name));
  };
  return { kind: 'connection', name: 'command', access: 'monitor', arity: -1, run };
}
