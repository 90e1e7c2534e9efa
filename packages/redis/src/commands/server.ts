/** Commands about the node. CONFIG SET changes only a few settings, because most are options of `holdfast start`. */

import { hasAccess } from '@holdfast/frontend';
import { SLOW_ENTRIES_MAX } from '@holdfast/monitoring';
import type { ClientSession } from '../connection/client-session.ts';
import { eventFlagsIn } from '../messages/key-events.ts';
import { MapReply, ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { DATABASES_MAX } from '../values/ids.ts';
import { wrongArity } from './call.ts';
import type { ConnectionCommand } from './definition.ts';
import { MatchBudget, matches } from './glob.ts';
import { helpFor } from './help.ts';
import { audit, requireAccess } from './permissions.ts';
import { info, maxMemoryBytes } from './server-info.ts';
import { withUnsupportedHint } from './unsupported.ts';

const settings: Readonly<Record<string, string>> = {
  appendonly: 'yes',
  databases: String(DATABASES_MAX),
  maxmemory: '0',
  'maxmemory-policy': 'noeviction',
  'replica-read-only': 'yes',
  save: '',
};

const EVENTS_SETTING = 'notify-keyspace-events';
const TRACKING_SETTING = 'tracking-table-max-keys';

/** Settings for Redis's internal encodings, which CONFIG SET accepts and ignores. */
const layout = /^((hash|list|set|stream|zset)-max-[a-z-]+|list-compress-depth)$/i;

/** Libraries turn on the notifications that they need when they start, with an application's token. */
function asksForEnabledEvents({ server }: ClientSession, args: readonly Buffer[]): boolean {
  if (args.length !== 4 || `${args[1]} ${args[2]}`.toLowerCase() !== `set ${EVENTS_SETTING}`) return false;
  return server.keyEvents.areEnabled(String(args[3]));
}

function config(session: ClientSession, args: readonly Buffer[]): Reply {
  const { server, requester } = session;
  const { keyEvents, meters, tracking, idleTimeout } = server;
  const subcommand = String(args[1]).toLowerCase();
  if (subcommand === 'resetstat') return ok;
  const current: typeof settings = {
    ...settings,
    maxclients: String(meters.connections.listeners.get('redis')?.max ?? 0),
    port: String(server.tcpPort()),
    timeout: String(idleTimeout.seconds),
    maxmemory: String(maxMemoryBytes(meters)),
    'slowlog-log-slower-than': String(Math.round(meters.requests.slowLog.executionMs * 1_000)),
    'slowlog-max-len': String(SLOW_ENTRIES_MAX),
    [TRACKING_SETTING]: String(tracking.table.keysMax),
  };
  if (subcommand === 'get' && args.length > 2) {
    const patterns = args.slice(2).map((pattern) => Buffer.from(String(pattern).toLowerCase()));
    const { spend } = new MatchBudget();
    const found = Object.entries({ ...current, [EVENTS_SETTING]: keyEvents.flags }).filter(([name]) => {
      const bytes = Buffer.from(name);
      return patterns.some((pattern) => matches(pattern, bytes, spend));
    });
    return new MapReply(found.flat());
  }
  if (subcommand !== 'set') return helpFor(args, ['GET <pattern>...', 'SET <name> <value>...', 'RESETSTAT']);
  if (args.length < 4 || args.length % 2 === 1) throw wrongArity('config|set');
  if (!hasAccess(requester.principal, 'admin') && asksForEnabledEvents(session, args)) return ok;
  // The setting may have changed since the command was authorized, for example while it was queued in a transaction.
  requireAccess(requester, 'config|set', 'admin');
  let { flags } = keyEvents;
  let keysMax: number | undefined;
  let { seconds } = idleTimeout;
  for (let at = 2; at < args.length; at += 2) {
    const [name, value] = [String(args[at]).toLowerCase(), String(args[at + 1])];
    if (name === EVENTS_SETTING) flags = eventFlagsIn(value);
    else if (name === TRACKING_SETTING) keysMax = countIn(name, value);
    else if (name === 'timeout') seconds = countIn(name, value);
    else if (!layout.test(name) && settings[name] !== value && current[name] !== value) {
      throw new ReplyError(
        'ERR CONFIG SET failed - this setting cannot be changed at runtime; see holdfast start --help',
      );
    }
  }
  const limit = keysMax === undefined ? '' : ` ${TRACKING_SETTING}=${keysMax}`;
  const timeout = seconds === idleTimeout.seconds ? '' : ` timeout=${seconds}`;
  audit(requester, 'config|set', `${EVENTS_SETTING}=${flags}${limit}${timeout}`);
  idleTimeout.seconds = seconds;
  idleTimeout.schedule();
  keyEvents.flags = flags;
  if (keysMax !== undefined) tracking.table.keysMax = keysMax;
  return ok;
}

function countIn(name: string, value: string): number {
  if (/^\d{1,15}$/.test(value)) return Number(value);
  throw new ReplyError(
    `ERR CONFIG SET failed (possibly related to argument '${name}') - argument couldn't be parsed into an integer`,
  );
}

function functions(_: ClientSession, args: readonly Buffer[]): Reply {
  const subcommand = String(args[1]).toLowerCase();
  if (subcommand === 'flush') return ok;
  if (subcommand === 'list') return [];
  return helpFor(args, ['LIST', 'FLUSH']);
}

function modules(_: ClientSession, args: readonly Buffer[]): Reply {
  const subcommand = String(args[1]).toLowerCase();
  if (/^(un)?load/.test(subcommand))
    throw new ReplyError(withUnsupportedHint('ERR MODULE command not allowed', args[0]));
  if (subcommand !== 'list') return helpFor(args, ['LIST']);
  if (args.length > 2) throw wrongArity('module|list');
  return [];
}

export function timeReply(nowMs: number): Reply {
  return [String(Math.floor(nowMs / 1_000)), String((nowMs % 1_000) * 1_000)];
}

const role: ConnectionCommand['run'] = () => ['master', 0, []];

const one = { kind: 'connection', access: 'monitor' } as const;

export const server: readonly ConnectionCommand[] = [
  { ...one, name: 'info', arity: -1, run: info },
  {
    ...one,
    name: 'config',
    subcommandAccess: new Map([
      ['set', 'admin'],
      ['resetstat', 'admin'],
    ]),
    arity: -2,
    isSatisfied: asksForEnabledEvents,
    run: config,
  },
  // As in Valkey, READONLY and READWRITE are accepted without cluster mode. Reads stay linearizable.
  { ...one, name: 'readonly', arity: 1, run: () => ok },
  { ...one, name: 'readwrite', arity: 1, run: () => ok },
  { ...one, name: 'function', subcommandAccess: new Map([['flush', 'admin']]), arity: -2, run: functions },
  { ...one, name: 'module', arity: -2, run: modules },
  { ...one, name: 'role', arity: 1, run: role },
  { ...one, name: 'time', arity: 1, run: ({ server }) => timeReply(server.backend.timeMs) },
];
