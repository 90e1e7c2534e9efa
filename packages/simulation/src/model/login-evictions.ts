/** Checks the writes with which a login record becomes a device, evicts its user's other records, or gets an address. */
import { addressesIn, deviceIn, loginKeyOf, loginStateOf, pendingLimitIn, type RequestOf } from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import { show } from './compare.ts';
import type { Session, State } from './history.ts';

type Entry = readonly [id: string, session: Session];

const stateOf = ([id, { tags }]: Entry) => loginStateOf(id, tags);

/** Only the server stores login records in transactions, because no workload sends such a transaction. @throws {Violation} */
export function checkLoginEvictions(command: RequestOf<'txn'>, before: State, after: State): void {
  const store = command.thenDo.at(-1);
  const prefix = store?.type === 'store' ? loginKeyOf(store.id)?.kindPrefix : undefined;
  if (store?.type !== 'store' || prefix === undefined) return;
  const require = (holds: boolean, problem: string): void => {
    if (!holds) throw new Violation('logins keep their limits', `${show(command)} ${problem}`);
  };
  const [old, own] = [before.get(store.id), after.get(store.id)];
  const evicted = command.thenDo
    .flatMap((part) => (part.type === 'delete' ? part.ids : []))
    .flatMap((id) => entryOf(before, id));
  require(store.ifAbsent || old !== undefined, 'revives a record that has ended');
  // A policy can drop a creation.
  if (own === undefined) return;
  if (old !== undefined) require(show(lastingPartsOf(old)) === show(lastingPartsOf(own)), 'changes the record');

  const [oldState, state] = [old && stateOf([store.id, old]), stateOf([store.id, own])];
  require(oldState !== 'machine' || state === 'machine', "makes a machine's login a device");
  const evictedStates = evicted.map(stateOf);
  if (state === undefined) require(!evictedStates.includes('machine'), "evicts a machine's login for a device");
  // A victim may have become a device since it was listed, but then it has been written since.
  const wasDevice = (entry: Entry): boolean => entry[1].revision === entry[1].createdRevision && !stateOf(entry);
  if (state === 'machine') require(!evicted.some(wasDevice), "evicts a device for a machine's login");
  if (old !== undefined && oldState === 'pending' && state === undefined) checkLimit(command, prefix, old, after);
}

/** Only the server sets the tags of login records. @throws {Violation} */
export function checkLoginTags(command: RequestOf<'set-tags'>, before: State, after: State): void {
  const { id, tags } = command;
  const [prefix, old] = [loginKeyOf(id)?.kindPrefix, before.get(id)];
  if (prefix === undefined || old === undefined) return;
  const [oldState, state] = [loginStateOf(id, old.tags), loginStateOf(id, tags)];
  const [known, addresses] = [addressesIn(old.tags), addressesIn(tags)];
  const isPromotion = oldState === 'pending' && state === undefined;
  const expected = isPromotion ? known : [...new Set([addresses[0], ...known])].slice(0, 3);
  const isRight = isPromotion || (state === oldState && !known.includes(addresses[0] ?? ''));
  if (!isRight || show(addresses) !== show(expected) || deviceIn(tags) !== deviceIn(old.tags))
    throw new Violation('logins keep their limits', `${show(command)} replaces the tags ${show(old.tags)}`);
  if (isPromotion) checkLimit(command, prefix, old, after);
}

/** @param own a pending record that the command has made a device */
function checkLimit(command: object, prefix: string, own: Session, after: State): void {
  const older = [...after.ids()]
    .flatMap((id) => (id.startsWith(prefix) ? entryOf(after, id) : []))
    .filter(
      (entry) => entry[1].user === own.user && entry[1].createdAt < own.createdAt && stateOf(entry) !== 'machine',
    );
  const limit = pendingLimitIn(own.tags) ?? Number.POSITIVE_INFINITY;
  if (older.length < limit) return;
  const problem = `keeps ${older.length} older logins under a limit of ${limit}`;
  throw new Violation('logins keep their limits', `${show(command)} ${problem}`);
}

function entryOf(state: State, id: string): Entry[] {
  const session = state.get(id);
  return session === undefined ? [] : [[id, session]];
}

function lastingPartsOf({ data, user, createdAt, ttlMs, lifetimeMs, tags }: Session): unknown[] {
  return [[...data], user, createdAt, ttlMs, lifetimeMs, deviceIn(tags)];
}
