/**
 * The versions of SCAN, FLUSHDB and the like that run atomically inside a script or transaction. Only scripts use this
 * PUBLISH and PUBSUB. Standalone database commands work in batches (`databases.ts`), so they can handle large databases.
 */
import { crc32 } from 'node:zlib';
import { survivesFlushdb } from '@holdfast/protocol';
import type { Keyspace } from '../execution/keyspace.ts';
import { ok, type Reply, ReplyError, Status, VerbatimText } from '../protocol/reply.ts';
import { keyOf } from '../values/ids.ts';
import type { Call, KeyCommand } from './call.ts';
import { checkFlush, flushCommand } from './databases.ts';
import { MatchBudget } from './glob.ts';
import { everything, prefixesFor } from './key-search.ts';
import { describeSubscriptions, publicationIn } from './messages.ts';
import { audit, requireDatabase } from './permissions.ts';
import { optionsIn } from './scan.ts';
import { timeReply } from './server.ts';
import { refusedSessionCommands } from './sessions/index.ts';

function idsMatching(
  keyspace: Keyspace,
  { requester, command, database }: Pick<Call, 'requester' | 'command' | 'database'>,
  pattern = everything.pattern,
): string[] {
  requireDatabase(requester, command.name, database);
  const budget = new MatchBudget();
  return keyspace.list({
    name: `${database}:${pattern.toString('latin1')}`,
    prefixes: prefixesFor({ number: database, requester }, { ...everything, pattern }),
    matches(id) {
      const key = keyOf(database, id);
      return key !== undefined && budget.matchesKey(pattern, key);
    },
  });
}

function keysOf(ids: readonly string[], { database }: Call): Buffer[] {
  return ids.flatMap((id) => keyOf(database, id) ?? []);
}

interface Scan {
  readonly name: string;
  /** The cursor that was returned last. */
  cursor: number;
  /** The remaining keys, in reverse order. */
  readonly rest: { readonly id: string; readonly hash: number }[];
}

/** Caches the sorted keys, so that a script's SCAN loop does not sort them again for each page. */
const lastScans = new WeakMap<Keyspace, Scan>();

/**
 * Scans keys in the order of their hashes. The cursor is the next key's hash. It needs no stored state, so a later
 * script can continue from it.
 */
function scan(keyspace: Keyspace, call: Call): Reply {
  const { pattern, type, count } = optionsIn(call.args);
  if (!/^\d{1,20}$/.test(call.word(1))) throw new ReplyError('ERR invalid cursor');
  // A cursor of 2^32 or more comes from a standalone SCAN, so start over. That may repeat keys, but omits none.
  const cursor = Number(call.word(1)) < 2 ** 32 ? Number(call.word(1)) : 0;
  const name = `${call.database}:${pattern.toString('latin1')}`;
  let last = lastScans.get(keyspace);
  if (cursor === 0 || last?.name !== name || last.cursor !== cursor) {
    const all = idsMatching(keyspace, call, pattern).map((id) => ({ id, hash: crc32(id) }));
    last = { name, cursor, rest: all.filter(({ hash }) => hash >= cursor).sort((a, b) => b.hash - a.hash) };
    lastScans.set(keyspace, last);
  }
  const { rest } = last;
  let from = Math.max(0, rest.length - count);
  while (from > 0 && rest[from - 1]?.hash === rest[from]?.hash) from -= 1;
  const page = rest.splice(from).map(({ id }) => id);
  last.cursor = rest.at(-1)?.hash ?? 0;
  return [
    String(last.cursor),
    keysOf(
      page.filter((id) => type === undefined || keyspace.typeOf(id) === type),
      call,
    ),
  ];
}

function randomkey(keyspace: Keyspace, call: Call): Reply {
  const ids = idsMatching(keyspace, call);
  return keysOf(ids.splice(Math.floor(keyspace.environment.random() * ids.length), 1), call)[0] ?? null;
}

/** Flushes already audited. A script that flushes in a loop must not flood the audit log. */
const auditedFlushes = new WeakMap<Keyspace, Set<string>>();

function isNewFlush(keyspace: Keyspace, { requester: { principal }, command, database }: Call): boolean {
  const audited = auditedFlushes.get(keyspace) ?? new Set();
  const record = `${command.name} ${database} ${principal.name} ${principal.address}`;
  if (audited.has(record)) return false;
  auditedFlushes.set(keyspace, audited.add(record));
  return true;
}

function flush(keyspace: Keyspace, call: Call): Reply {
  const { requester, command, database } = call;
  checkFlush(call.args);
  const isAll = command.name === 'flushall';
  const db = isAll ? requester.principal.scope?.db : database;
  const ids =
    db === undefined
      ? keyspace.list({ name: 'all', prefixes: [''], matches: () => true })
      : idsMatching(keyspace, { requester, command, database: db });
  if (isNewFlush(keyspace, call)) audit(requester, command.name, db === undefined ? undefined : `db=${db}`);
  for (const id of ids) {
    const value = () => (keyspace.typeOf(id) === 'string' ? keyspace.string(id) : undefined);
    if (isAll || !survivesFlushdb(id, keyspace.userOf(id), value)) keyspace.delete(id, 'flush');
  }
  keyspace.noteFlush(flushCommand(requester, isAll ? 'all' : database));
  return ok;
}

function publish(keyspace: Keyspace, { requester, database, args }: Call): Reply {
  const publication = publicationIn(requester, database, args);
  keyspace.publish(publication);
  return keyspace.environment.subscriberCount(publication);
}

function pubsub({ environment: { subscribers } }: Keyspace, { requester, args }: Call): Reply {
  if (subscribers === undefined)
    throw new ReplyError('ERR this node tracks no subscribers: send PUBSUB outside the script');
  return describeSubscriptions(subscribers, requester, args);
}

function info({ environment }: Keyspace, { requester, args }: Call): Reply {
  return new VerbatimText(environment.info(requester, args));
}

const reads = { kind: 'keys', access: 'read', keys: [1, 0, 1] } as const;
const writes = { ...reads, access: 'write' } as const;

const commands: readonly KeyCommand[] = [
  { ...reads, name: 'scan', arity: -2, run: scan },
  {
    ...reads,
    name: 'keys',
    arity: 2,
    run: (keyspace, call) => keysOf(idsMatching(keyspace, call, call.bytes(1)), call),
  },
  { ...reads, name: 'dbsize', arity: 1, run: (keyspace, call) => idsMatching(keyspace, call).length },
  { ...reads, name: 'randomkey', arity: 1, run: randomkey },
  { ...writes, name: 'flushdb', arity: -1, run: flush },
  { ...writes, name: 'flushall', arity: -1, run: flush },
  { ...writes, name: 'publish', arity: 3, run: publish },
  { ...writes, name: 'spublish', arity: 3, run: publish },
  { ...reads, name: 'pubsub', arity: -2, run: pubsub },
  { ...reads, name: 'time', arity: 1, run: ({ view }) => timeReply(view.nowMs + view.wallOffsetMs) },
  { ...reads, name: 'ping', arity: -1, run: (_, { args }) => args[1] ?? new Status('PONG') },
  { ...reads, name: 'echo', arity: 2, run: (_, call) => call.bytes(1) },
  { ...reads, name: 'info', arity: -1, run: info },
  { ...reads, name: 'wait', arity: 3, run: (_, { requester }) => requester.service.state.committed().replicas },
  ...refusedSessionCommands,
];

export const atomicCommands: ReadonlyMap<string, KeyCommand> = new Map(
  commands.map((command) => [command.name, command]),
);
