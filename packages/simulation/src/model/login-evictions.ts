/** Checks the transactions with which a login record becomes a device, or evicts its user's other records. */
import { deviceIn, loginKeyOf, loginStateOf, pendingLimitIn, type RequestOf } from '@holdfast/protocol';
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
  if (old === undefined || oldState !== 'pending' || state !== undefined) return;

  const older = [...after.ids()]
    .flatMap((id) => (id.startsWith(prefix) ? entryOf(after, id) : []))
    .filter(
      (entry) => entry[1].user === own.user && entry[1].createdAt < own.createdAt && stateOf(entry) !== 'machine',
    );
  const limit = pendingLimitIn(old.tags) ?? Number.POSITIVE_INFINITY;
  require(older.length < limit, `keeps ${older.length} older logins under a limit of ${limit}`);
}

function entryOf(state: State, id: string): Entry[] {
  const session = state.get(id);
  return session === undefined ? [] : [[id, session]];
}

function lastingPartsOf({ data, user, createdAt, ttlMs, lifetimeMs, tags }: Session): unknown[] {
  return [[...data], user, createdAt, ttlMs, lifetimeMs, deviceIn(tags)];
}
