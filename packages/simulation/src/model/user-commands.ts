/** What the Redis commands that begin with SESSION. mean, in terms of native operations. */
import { type Actor, cleanReason, type RequestOf, type Scope, storeCommand, type UserLimit } from '@holdfast/protocol';
import { encodeText, idOf } from '@holdfast/redis/values';
import type { Resp } from '../redis/resp-client.ts';
import type { Unit, Words } from './redis-units.ts';
import type { Expected } from './session-writes.ts';

type UserWrite = RequestOf<'set-user' | 'revoke-keys' | 'delete'>;

/** The writes of the commands on login records. */
export type LoginWrite = RequestOf<'txn' | 'touch' | 'regenerate'>;

export function isUserCommand({ commands, isTransaction }: Unit): boolean {
  return !isTransaction && commands[0]?.[0]?.startsWith('session.') === true;
}

/** The write that a command sends, if any. */
export function userWriteOf(unit: Unit): UserWrite | LoginWrite | undefined {
  if (!isUserCommand(unit)) return undefined;
  const { database, commands } = unit;
  const [name, first = '', second = '', ...options] = commands[0] ?? [];
  const idOfKey = (key: string): string => idOf(database, Buffer.from(key, 'latin1'));
  if (name === 'session.setuser') {
    const userLimit = second === '' ? null : limitOf(options, database);
    return { type: 'set-user', id: idOfKey(first), user: second || null, userLimit };
  }
  if (name === 'session.check') return { type: 'touch', id: idOfKey(first), ttlMs: durationOf(options, 'PX') ?? null };
  if (name === 'session.end') return { type: 'delete', ids: [idOfKey(first)] };
  if (name === 'session.rename') return { type: 'regenerate', id: idOfKey(first), newId: idOfKey(second) };
  if (name === 'session.create') {
    const [value = '', ...rest] = options;
    const store = storeCommand(idOfKey(first), encodeText(Buffer.from(value, 'latin1')), {
      user: second,
      ttlMs: durationOf(rest, 'PX'),
      lifetimeMs: durationOf(rest, 'LIFETIME'),
      userLimit: limitOf(rest, database) ?? undefined,
      ifAbsent: true,
    });
    return { type: 'txn', guards: [], thenDo: [store], elseDo: [] };
  }
  if (name !== 'session.deluser') return undefined;
  const kept = optionOf([second, ...options], 'EXCEPT');
  return { type: 'revoke-keys', user: first, ...keysOf(unit), exceptId: kept === undefined ? null : idOfKey(kept) };
}

/** The token and the reason that the log must have if the command ends a session. */
export function senderOf(unit: Unit): Actor {
  const [name = '', , ...options] = unit.commands[0] ?? [];
  const given = /^session\.(end|deluser)$/.test(name) ? optionOf(options, 'REASON') : undefined;
  return { by: unit.principal.name, reason: cleanReason(Buffer.from(given ?? '', 'latin1').toString()) ?? null };
}

/** Reduces a transaction of SESSION.CREATE to the part that its arguments alone decide: no evictions, tags or limit. */
export function withoutEvictions(command: RequestOf<'txn'>): RequestOf<'txn'> {
  const store = command.thenDo.at(-1);
  const isCreation = store?.type === 'store' && store.ifAbsent && store.user !== null;
  if (!isCreation || !command.thenDo.slice(0, -1).every(({ type }) => type === 'delete')) return command;
  return { ...command, thenDo: [{ ...store, tags: [], userLimit: null }] };
}

/** The keys that SESSION.LIST or SESSION.DELUSER covers: those that have both its prefix and the token's. */
export function keysOf({ principal, database, commands }: Unit): Scope {
  const [given, allowed] = [optionOf(commands[0]?.slice(2) ?? [], 'PREFIX') ?? '', principal.scope?.prefix ?? ''];
  return { db: database, prefix: allowed.startsWith(given) ? allowed : given };
}

/** The native result that a reply to SESSION.SETUSER, SESSION.END or SESSION.DELUSER stands for. */
export function resultOf({ type }: UserWrite, reply: Resp): Expected {
  if (typeof reply === 'number')
    return {
      ok: true,
      answer: type === 'set-user' ? { outcome: ['missing', 'set'][reply] } : { deleted: reply, left: 0 },
    };
  const message = String((reply as Error).message);
  if (message.startsWith('USERLIMIT ')) return { ok: true, answer: { outcome: 'rejected' } };
  return { ok: false, failure: { code: message.includes('no policy covers') ? 'VALIDATION' : message } };
}

function limitOf(options: Words, database: number): UserLimit | null {
  const sessions = optionOf(options, 'LIMIT');
  if (sessions === undefined) return null;
  const prefix = idOf(database, Buffer.from(`${optionOf(options, 'PREFIX') ?? ''}.`)).slice(0, -1);
  const whenFull = options.includes('REJECT') ? 'reject' : 'drop-oldest';
  return { sessions: Number(sessions), whenFull, ...(prefix !== '' && { prefix }) };
}

function durationOf(options: Words, name: string): number | undefined {
  return options.includes(name) ? Number(optionOf(options, name)) : undefined;
}

function optionOf(options: Words, name: string): string | undefined {
  return options.includes(name) ? options[options.indexOf(name) + 1] : undefined;
}
