/** The commands on one login record, which is a key that a framework's package keeps for each login. */
import {
  abandonRecords,
  addressIn,
  checkRecord,
  createRecord,
  deviceTags,
  endRecord,
  labelOfAgent,
  renameRecord,
  type Store,
} from '@holdfast/logins';
import {
  ADDRESS_TAG,
  checkCommand,
  loginKeyOf,
  MACHINE_TAG,
  PENDING_TAG,
  storeCommand,
  type UserLimit,
} from '@holdfast/protocol';
import { ok, type Reply, ReplyError } from '../../protocol/reply.ts';
import { prefixOf } from '../../values/ids.ts';
import { encodeText } from '../../values/text-value.ts';
import type { Database } from '../definition.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { callersIn, durationIn, idIn, Options, reasonIn, renamingIn, sessionsIn, textIn, userIn } from './arguments.ts';
import { fail } from './failures.ts';

const noOptions = new Options([], 0, {});
const createOptions = {
  PX: 1,
  LIFETIME: 1,
  LIMIT: 1,
  PREFIX: 1,
  DEVICE: 1,
  AGENT: 1,
  ADDRESS: 1,
  PENDING: 0,
  MACHINE: 0,
  CALLER: 2,
};

export async function create(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const id = idIn(args[1], database, 'session.create');
  const options = new Options(args, 4, createOptions, ['CALLER']);
  const store = storeIn(database, id, args, options);
  const callers = callersIn(options, database, 'session.create');
  if (callers.length > 0 && loginKeyOf(id)?.kind === 'transition')
    throw new ReplyError('ERR no request creates a transition record: omit CALLER');
  database.noteWrite();
  await createRecord(database.requester, store, callers).catch(fail);
  return ok;
}

function storeIn(database: Database, id: string, args: readonly Buffer[], options: Options): Store {
  const user = userIn(args[2]);
  if (!options.has('PX')) throw new ReplyError(`${SYNTAX_ERROR}: a login record needs a TTL, so add PX`);
  const [device, agent] = [options.get('DEVICE'), options.get('AGENT')];
  if (device && agent) throw new ReplyError(`${SYNTAX_ERROR}: give either DEVICE or AGENT`);
  const label = agent ? labelOfAgent(agent) : device;
  const limit = limitIn(options, id, database.number);
  const stateTags = stateTagsIn(options, id, limit);
  const address = addressIn(options.get('ADDRESS'), id);
  const store = storeCommand(id, encodeText(args[3] as Buffer), {
    user,
    ttlMs: durationIn(options, 'PX'),
    lifetimeMs: durationIn(options, 'LIFETIME'),
    userLimit: stateTags.length === 0 ? limit : undefined,
    tags: [...(label ? deviceTags(label) : []), ...stateTags, ...(address ? [ADDRESS_TAG + address] : [])],
    ifAbsent: true,
  });
  try {
    checkCommand(store);
    database.requester.service.checkLoginRecord(id);
  } catch (error) {
    fail(error);
  }
  return { ...store, user };
}

/** A pending record carries its limit, so that any check can apply it. The limit's prefix follows from the key. */
function stateTagsIn(options: Options, id: string, limit: UserLimit | undefined): string[] {
  const [isPending, isMachine] = [options.has('PENDING'), options.has('MACHINE')];
  if (!isPending && !isMachine) return [];
  if (isPending && isMachine) throw new ReplyError('ERR give either PENDING or MACHINE');
  if (isMachine && limit) throw new ReplyError("ERR a machine's login is outside the limit: omit LIMIT and PREFIX");
  const key = loginKeyOf(id);
  if (key?.kind !== 'device')
    throw new ReplyError('ERR PENDING and MACHINE need a key that ends in login:d and 31 lowercase hexadecimal digits');
  if (limit && limit.prefix !== key.kindPrefix)
    throw new ReplyError('ERR with PENDING, the PREFIX must be the key without its last 31 digits');
  return [isMachine ? MACHINE_TAG : PENDING_TAG + (limit?.sessions ?? '')];
}

/** The state machine counts a user's keys in all databases, so a limit needs a prefix. */
function limitIn(options: Options, id: string, database: number): UserLimit | undefined {
  const [limit, prefix] = [options.get('LIMIT'), options.get('PREFIX')];
  if (limit === undefined && prefix === undefined) return undefined;
  if (limit === undefined || !prefix?.length)
    throw new ReplyError(`${SYNTAX_ERROR}: give LIMIT together with the PREFIX of the keys that it counts`);
  const start = prefixOf(database) + textIn(prefix, 'prefix');
  if (!id.startsWith(start))
    throw new ReplyError('ERR the key does not start with the PREFIX of its LIMIT: change either');
  return { sessions: sessionsIn(limit), whenFull: 'drop-oldest', prefix: start };
}

/** Leaves a pending record to `check`, because its limit must see the earlier commands' effects on other records. */
export function checkEarly(database: Database, args: readonly Buffer[]): Promise<Reply | undefined> {
  return checkWith(database, args, true);
}

export function check(database: Database, args: readonly Buffer[]): Promise<Reply> {
  return checkWith(database, args, false) as Promise<Reply>;
}

async function checkWith(database: Database, args: readonly Buffer[], isEarly: boolean): Promise<Reply | undefined> {
  const id = idIn(args[1], database, 'session.check');
  const user = userIn(args[2]);
  const options = args.length === 3 ? noOptions : new Options(args, 3, { PX: 1, KEEPTTL: 0, ADDRESS: 1 });
  const [ttlMs, keepsExpiry] = [durationIn(options, 'PX') ?? null, options.has('KEEPTTL')];
  if (ttlMs !== null && keepsExpiry) throw new ReplyError('ERR give either PX or KEEPTTL');
  return await checkRecord(database, { id, user, ttlMs, keepsExpiry, address: options.get('ADDRESS'), isEarly }).catch(
    fail,
  );
}

export async function end(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const id = idIn(args[1], database, 'session.end');
  const reason = reasonIn(new Options(args, 2, { REASON: 1 }));
  database.noteWrite();
  return await endRecord(database.requester, id, reason);
}

export async function abandon(database: Database, args: readonly Buffer[]): Promise<Reply> {
  if (args.length % 2 === 0) throw new ReplyError(`${SYNTAX_ERROR}: give each key with its user`);
  const chain = args.flatMap((key, at) =>
    at % 2 === 1 ? { id: idIn(key, database, 'session.abandon'), user: userIn(args[at + 1]) } : [],
  );
  database.noteWrite();
  return await abandonRecords(database.requester, chain).catch(fail);
}

export async function rename(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const [id, newId] = renamingIn(args.slice(1), database, 'session.rename');
  const user = userIn(args[3]);
  database.noteWrite();
  return Number(await renameRecord(database.requester, { id, user }, newId).catch(fail));
}
