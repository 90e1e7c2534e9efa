/**
 * The commands on login records, the keys that the frameworks' packages keep for each login. Only SESSION.CREATE creates one,
 * so no request that is still running can undo a deletion, and the records need no policy.
 */
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import {
  ADDRESS_TAG,
  checkCommand,
  isRequestError,
  loginKeyOf,
  loginStateOf,
  MACHINE_TAG,
  markerOf,
  PENDING_TAG,
  type RequestOf,
  type SessionMetadata,
  storeCommand,
  type UserLimit,
} from '@holdfast/protocol';
import { PartlyDone } from '../../execution/problems.ts';
import { ok, type Reply, ReplyError } from '../../protocol/reply.ts';
import { prefixOf } from '../../values/ids.ts';
import { encodeText } from '../../values/text-value.ts';
import type { Database } from '../definition.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { addressIn } from './addresses.ts';
import {
  durationIn,
  failAsRead,
  failWithHint,
  idIn,
  ignoreFailure,
  optionsIn,
  reasonIn,
  sessionsIn,
  textIn,
  userIn,
} from './arguments.ts';
import { deviceTags, labelOfAgent } from './device-tags.ts';
import { applyLimit, evictionsPerWrite, fewRecordsOf, stateOf, surplusAmong } from './login-limits.ts';
import { boundNonDevices } from './non-devices.ts';
import { closeTransition } from './transitions.ts';

/** How often a login chooses the records to evict, while other logins of its user keep taking the free place. */
const evictionAttempts = new Threshold('redis.loginEvictionAttempts', 4, [1, 2]);

const TRANSITION_CLOSED =
  'ERR the transition is closed, because it has run or the application has used login records: a transition record could now revive a login that has ended, so let the remaining users log in again';

type Options = ReadonlyMap<string, Buffer>;
type Store = RequestOf<'store'> & { readonly user: string };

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
};

export async function create(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const { requester } = database;
  const store = storeIn(database, args);
  const { id, user } = store;
  const key = loginKeyOf(id);
  const closed = key && key.kind !== 'transition' ? closeTransition(requester, key.applicationPrefix) : undefined;
  database.noteWrite();
  for (let attempt = 1; ; attempt += 1) {
    try {
      await storeWithinLimit(requester, store, evictionAttempts.isReachedBy(attempt));
      break;
    } catch (error) {
      if (!isRequestError(error) || !['USER_LIMIT', 'CONFLICT'].includes(error.code)) failWithHint(error);
      if (error.code === 'USER_LIMIT') continue;
      // A library that sends the command again finds its own record.
      if ((await metadataOf(requester, id))?.user === user) return ok;
      throw new ReplyError('ERR the key exists without this user, and nothing was written: use a new key');
    }
  }
  await closed;
  // The login is recorded, and the next one tries again.
  if (loginStateOf(id, store.tags) !== undefined) await boundNonDevices(requester, id, user).catch(ignoreFailure);
  return ok;
}

function storeIn(database: Database, args: readonly Buffer[]): Store {
  const id = idIn(args[1], database, 'session.create');
  const user = userIn(args[2]);
  const options = optionsIn(args, 4, createOptions);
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
    failWithHint(error);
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

/**
 * The state machine's limit evicts the oldest sessions, which are often the devices in use. So this function deletes the
 * least recently used ones in the same transaction, and lets that limit refuse the record if it still does not fit.
 * @param isLastAttempt the limit evicts instead of refusing, so that a login always succeeds
 */
async function storeWithinLimit(requester: Requester, store: Store, isLastAttempt: boolean): Promise<void> {
  const { id, user, userLimit: limit } = store;
  const ids = limit && (await idsToEvict(requester, store, limit).catch(failAsRead));
  const whenFull = isLastAttempt ? 'drop-oldest' : 'reject';
  const userLimit = limit && ids ? ({ ...limit, whenFull } as const) : null;
  const deletions = ids?.length ? [{ type: 'delete', ids } as const] : [];
  const key = loginKeyOf(id);
  const guards = key?.kind === 'transition' ? [{ type: 'absent', id: markerOf(key.applicationPrefix) } as const] : [];
  const thenDo = [...deletions, { ...store, userLimit }];
  const { succeeded } = await requester.execute<'txn'>({ type: 'txn', guards, thenDo, elseDo: [] });
  if (!succeeded) throw new ReplyError(TRANSITION_CLOSED);
  if (ids === undefined) await applyLimit(requester, { id, user, limit, wasPending: false }).catch(failAfterCreation);
}

/** Undefined if one transaction cannot apply the limit: it would count a machine's record, or there are too many records. */
async function idsToEvict(requester: Requester, { id, user }: Store, limit: UserLimit): Promise<string[] | undefined> {
  const others = (await fewRecordsOf(requester, user, limit.prefix ?? ''))?.filter((record) => record.id !== id);
  if (others === undefined || others.some((record) => stateOf(record) === 'machine')) return undefined;
  if (evictionsPerWrite.isExceededBy(others.length + 1 - limit.sessions)) return undefined;
  return (await surplusAmong(requester, others, limit)).map((record) => record.id);
}

function failAfterCreation(error: unknown): never {
  if (!isRequestError(error)) throw error;
  throw new PartlyDone(`ERR only the record's creation is certain (${error.code}): the next login applies the LIMIT`);
}

export async function end(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const id = idIn(args[1], database, 'session.end');
  const reason = reasonIn(optionsIn(args, 2, { REASON: 1 }));
  database.noteWrite();
  const { deleted } = await database.requester.execute<'delete'>({ type: 'delete', ids: [id] }, reason);
  return deleted;
}

export async function rename(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const { requester } = database;
  const [id, newId] = [idIn(args[1], database, 'session.rename'), idIn(args[2], database, 'session.rename')];
  const user = userIn(args[3]);
  if (id === newId) throw new ReplyError('ERR the new key is the same as the old one: use a new key');
  const found = await metadataOf(requester, id);
  if (found !== undefined && found.user !== user) return 0;
  database.noteWrite();
  const moved = found && (await requester.regenerate(id, newId).catch(failIfTaken));
  // A library that sends the command again finds the record under its new key.
  return Number(moved !== undefined || (await metadataOf(requester, newId))?.user === user);
}

function failIfTaken(error: unknown): never {
  if (!isRequestError(error) || error.code !== 'CONFLICT') failWithHint(error);
  throw new ReplyError('ERR the new key exists, and nothing was written: use a new key');
}

function metadataOf(requester: Requester, id: string): Promise<SessionMetadata | undefined> {
  return requester.meta(id).catch(failAsRead);
}
