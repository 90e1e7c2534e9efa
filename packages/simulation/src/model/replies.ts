/** Checks what clients were told against the states that the cluster had during their calls. */
import {
  type ClientCommand,
  type EventCursor,
  type EventDetails,
  isWrite,
  type ListFilter,
  type ListItem,
  type Request,
  type RequestOf,
  type Scope,
  type SessionEvent,
} from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import type { Resp } from '../redis/resp-client.ts';
import { matches, show } from './compare.ts';
import { isWithin, type Position, type Session, type State } from './history.ts';
import type { Account, Application } from './ledger.ts';
import type { Model } from './model.ts';
import { PlainKeyspace } from './plain-keyspace.ts';
import { isSameReply, type Unit, UnitRun } from './redis-units.ts';
import { checkRights } from './requested-units.ts';
import { type Expected, metadataOf, Write } from './session-writes.ts';
import { maySkip } from './skipped-writes.ts';

/**
 * The range of history positions in which a call may have taken effect. `from` is usually the newest state that any
 * node had applied when the call began.
 */
export interface Window {
  readonly from: Position;
  readonly to: Position;
  /**
   * The cluster's time when the call began, or 0 if unknown. A state has only the time of its log entry, and sessions
   * may have expired between that entry and the call.
   */
  readonly earliestMs: number;
  /** The cluster's time when the call ended, if known. */
  readonly latestMs?: number;
  /** With lease reads, a TTL may be this much too high, because a follower's time lags. */
  readonly lagMs?: number;
}

/** Maps each watched key to the latest position at which its WATCH may have taken effect. */
export type Watched = ReadonlyMap<string, Position>;

/**
 * The first position in the window whose state satisfies `fits`. A state older than `earliestMs` must also satisfy it
 * without the sessions that have expired by `earliestMs`.
 */
export function firstFit(
  { history }: Model,
  { from, to, earliestMs }: Window,
  fits: (state: State, at: Position) => boolean,
) {
  for (let position = Math.ceil(from); position <= to; position += 1) {
    const state = history.at(position);
    if (fits(state, position) && (state.timeMs >= earliestMs || fits(history.at(position, earliestMs), position)))
      return position;
  }
  return undefined;
}

export function unexplained(request: unknown, actual: unknown, expected: unknown, { from, to }: Window): Violation {
  const states = `${to - Math.ceil(from) + 1} states during the call`;
  return new Violation(
    'linearizability',
    `${show(request)} returns ${show(actual)}, which fits none of the ${states}; the last gives ${show(expected)}`,
  );
}

/**
 * Checks the response to a write or single-session read, and ends the call in `account`. Returns the history position
 * at which it took effect. @throws {Violation}
 */
export function checkResponse(
  model: Model,
  request: Request,
  actual: Expected,
  window: Window,
  scope?: Scope,
  account?: Account,
): Position {
  const application = account?.find(window.from, ({ expected }) => expected !== undefined && matches(expected, actual));
  let expected: Expected | undefined;
  const position =
    application?.order ??
    firstFit(model, window, (state) => {
      const write = new Write(state, Number.NaN, scope);
      expected = isWrite(request) ? write.run(request as ClientCommand) : expectedRead(request, state);
      return write.changes.size === 0 && write.dropped.length === 0 && matches(expected, actual);
    });
  if (position === undefined) throw unexplained(request, actual, expected, window);
  account?.end(application?.hasWritten === true, () => show(actual));
  return position;
}

function expectedRead(request: Request, state: State): Expected {
  const { id } = request as RequestOf<'get'>;
  const session = state.get(id);
  if (session === undefined) return { ok: false, failure: { code: 'NOT_FOUND', id } };
  const { data, tree, revision, ttlMs } = session;
  const metadata = metadataOf(session);
  if (request.type === 'meta') return { ok: true, answer: metadata };
  if (request.type === 'touch-due')
    return { ok: true, answer: { metadata, ...((request.ttlMs ?? ttlMs) !== ttlMs && { isDue: true }) } };
  if (request.type !== 'read-members') return { ok: true, answer: { id, data, metadata } };
  const page = tree?.kind === 'list' ? tree.members.slice(request.offset, request.offset + request.limit) : [];
  // Compare items only for small lists, because a size limit may truncate the response.
  const items = page.length > 0 && data.length < 100_000 && { items: page.map(({ value }) => ({ value })) };
  return { ok: true, answer: { revision, ...(tree && { kind: tree.kind, size: tree.members.length }), ...items } };
}

/** Like `checkResponse`, for a Redis reply. @throws {Violation} */
export function checkReply(
  model: Model,
  unit: Unit,
  actual: Resp,
  window: Window,
  account: Account,
  watched: Watched,
): Position {
  const { history } = model;
  // A DEL that was split into batches is not atomic, so its reply cannot be checked against one state.
  if (account.applications.some(({ isPartial }) => isPartial)) {
    account.end(true, () => show(actual));
    return window.from;
  }
  let expected: Resp;
  const run = (state: State, isTimeExact: boolean): PlainKeyspace | undefined => {
    const keyspace = new PlainKeyspace(state);
    expected = new UnitRun(keyspace, unit, isTimeExact).expect(actual);
    if (!isSameReply(expected, actual)) return undefined;
    checkRights(keyspace, unit);
    return keyspace;
  };
  const changedKey = (upTo: Position, written: readonly string[] = []): string | undefined =>
    [...watched].find(([id, since]) => history.hasChanged(id, since, upTo) || written.includes(id))?.[0];
  const fits = ({ order, expected: native, reply }: Application): boolean => {
    if (native === undefined) return isSameReply(reply, actual);
    const keyspace = run(history.at(order - 1), true);
    if (keyspace !== undefined) model.checkKeys(keyspace, order, [], () => show(unit.commands));
    return keyspace !== undefined;
  };
  const application = account.find(window.from, fits);
  const id = application && changedKey(Math.ceil(application.order) - 1, application.writtenBefore);
  if (id !== undefined)
    throw new Violation('watched keys are unchanged', `${show(unit.commands)} runs after a change of ${show(id)}`);
  let isSkipped = false;
  const isRead = (state: State, at: Position): boolean => {
    const keyspace = run(state, false);
    if (keyspace === undefined || changedKey(at) !== undefined) return false;
    isSkipped = keyspace.written.length > 0 && maySkip(state, unit, keyspace, window.latestMs ?? 1 / 0);
    return isSkipped || keyspace.written.length === 0;
  };
  const lagMs = unit.commands.flat().some((word) => /^p?ttl$/i.test(`${word}`)) ? (window.lagMs ?? 0) : 0;
  const lagging = { ...window, earliestMs: window.earliestMs - lagMs };
  const read = application?.hasWritten ? undefined : firstFit(model, lagging, isRead);
  if (isSkipped) model.policies.counts.skippedWrites += 1;
  const position = Math.min(application?.order ?? 1 / 0, read ?? 1 / 0);
  if (position === 1 / 0) throw unexplained(unit.commands, actual, expected, window);
  account.end(application?.hasWritten === true, () => show(actual));
  return position;
}

/** Whether a session matches the filter; undefined if the model cannot tell. */
function passes(filter: ListFilter, id: string, session: Session): boolean | undefined {
  const {
    prefix = '',
    user,
    tag,
    createdBefore = 1 / 0,
    createdAfter = 0,
    expiresBefore,
    expiresAfter,
    ...rest
  } = filter;
  const { createdAt, expiresAt, tags } = session;
  const isLabelled = (user === undefined || user === session.user) && (tag === undefined || tags.includes(tag));
  if (!id.startsWith(prefix) || !isLabelled || createdAt >= createdBefore || createdAt <= createdAfter) return false;
  if (expiresBefore !== undefined && (expiresAt === null || expiresAt >= expiresBefore)) return false;
  if (expiresAfter !== undefined && expiresAt !== null && expiresAt <= expiresAfter) return false;
  return Object.keys(rest).length === 0 && (expiresAfter === undefined || expiresAt !== null) ? true : undefined;
}

/** Checks a listing, which may see each session at a different moment. @param found all items, or their number */
export function checkListing(
  model: Model,
  filter: ListFilter,
  found: readonly ListItem[] | number,
  window: Window,
  scope?: Scope,
): void {
  const items = new Map(typeof found === 'number' ? [] : found.map((item) => [item.id, item]));
  let [least, most] = [0, 0];
  for (const id of new Set([...model.history.at().ids(), ...items.keys()])) {
    const verdict = (state: State): boolean | undefined => {
      const session = state.get(id);
      return session !== undefined && isWithin(scope, id) && passes(filter, id, session);
    };
    const item = items.get(id);
    const mayLack = item === undefined && firstFit(model, window, (state) => verdict(state) !== true) !== undefined;
    if (typeof found === 'number') {
      least += Number(!mayLack);
      most += Number(firstFit(model, window, (state) => verdict(state) !== false) !== undefined);
      continue;
    }
    const isItem = (state: State): boolean => {
      const session = state.get(id) as Session;
      return (
        verdict(state) !== false &&
        matches({ metadata: metadataOf(session), ...(item?.data && { data: session.data }) }, item)
      );
    };
    if (mayLack || (item !== undefined && firstFit(model, window, isItem) !== undefined)) continue;
    throw unexplained({ list: filter, scope, id }, item, model.history.at().get(id), window);
  }
  if (typeof found === 'number' ? found >= least && found <= most : found.length === items.size) return;
  throw unexplained({ count: filter, scope }, found, typeof found === 'number' ? { least, most } : 'each once', window);
}

/**
 * Checks that a `watch` response lists the model's events between the cursors `from` and `next`, each once and in
 * order.
 * @throws {Violation}
 */
export function checkEvents(
  model: Model,
  { from, filter }: Pick<RequestOf<'watch'>, 'from' | 'filter'>,
  { events, next }: { readonly events: readonly Reported[]; readonly next: EventCursor },
  scope?: Scope,
): void {
  if (from === null) return;
  const { id: only, prefix = '', user } = filter;
  const isWanted = (id: string, owner: string | null): boolean =>
    (user ?? owner) === owner && (only ?? id) === id && id.startsWith(prefix) && isWithin(scope, id);
  const owed = model.events.filter(
    ({ revision, id, user: owner }) => revision >= from.revision && revision <= next.revision && isWanted(id, owner),
  );
  let problem: string | undefined;
  const live = new Set<string>();
  for (const [index, event] of events.entries()) {
    // With a filter by user, a session can also leave the watch by changing its user.
    if (event.type === 'create' && live.has(event.id) && user === undefined)
      problem = `omits the expiry before ${lineOf(event)}`;
    if (event.type === 'delete' || event.type === 'expire') live.delete(event.id);
    else live.add(event.id);
    if (event.revision < (events[index - 1] ?? from).revision) problem = `goes back to ${lineOf(event)}`;
    const isModelled = event.type !== 'touch' && event.type !== 'expire';
    const at = owed.findIndex((other) => lineOf(other) === lineOf(event));
    if (at >= 0) owed.splice(at, 1);
    const isEarly = event.type === 'expire' && (event.metadata.expiresAt ?? 1 / 0) > event.timeMs;
    if (event.type === 'expire') {
      const session = `${event.metadata.revision} ${event.id}`;
      if ((model.expiries.get(session) ?? event.revision) !== event.revision) problem = `repeats ${lineOf(event)}`;
      model.expiries.set(session, event.revision);
    }
    if ((isModelled && at < 0) || isEarly || !isWanted(event.id, event.metadata.user))
      problem = `reports ${lineOf(event)}`;
  }
  // A cursor may point between two events of one revision. So look for missing events only in revisions that lie
  // entirely between the two cursors.
  const missing = owed.find(
    ({ revision }) => revision < next.revision && (revision > from.revision || from.order === 0),
  );
  if (missing !== undefined) problem = `omits ${lineOf(missing)}`;
  const restore = model.restoredAfter.find((at) => from.revision <= at && (events.at(-1)?.revision ?? 0) > at);
  if (restore !== undefined) problem = `omits the restore after revision ${restore}`;
  if (problem !== undefined) throw new Violation('events match changes', `a watch of ${show(filter)} ${show(problem)}`);
}

/** An event as the protocol or the client's `watch` returns it. */
type Reported = Omit<SessionEvent, 'data' | 'order'> & Partial<Record<keyof EventDetails, string | null>>;

function lineOf(event: Reported | Model['events'][number]): string {
  const { cause = null, by = null, reason = null } = ('details' in event && event.details) || event;
  return `${event.revision} ${event.type} ${event.id}${event.type === 'delete' ? ` ${show([cause, by, reason])}` : ''}`;
}
