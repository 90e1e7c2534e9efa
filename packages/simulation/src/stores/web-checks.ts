/**
 * Judges the guarantees of `docs/using/web-sessions.md` from an application's calls and their results. A call takes
 * effect at some point between its start and its end, so each rule holds for every such choice of points.
 */
import { Violation } from '../invariants/violation.ts';
import { type Call, describe, effectEnd } from './calls.ts';
import type { Conditions } from './conditions.ts';
import { realTimeOrder, visibleWrites } from './registers.ts';
import {
  type FieldWrite,
  fieldNames,
  type Logout,
  type Observation,
  type WebHistory,
  type WebSession,
} from './web-history.ts';

/** A session, with what follows from its calls. Positions are infinite if they were never reached. */
interface Timeline extends WebSession {
  readonly firstSave: Call;
  /** The saves that may have given the session its user. */
  readonly logins: readonly Call[];
  readonly logouts: readonly Logout[];
  /** The observations that cannot be stale. */
  readonly current: readonly Observation[];
  /** The session had been stored by this position, and had its user by that one. */
  readonly storedBy: number;
  readonly ownedBy: number;
  /** The session still existed at this position. */
  readonly liveUntil: number;
}

/** @throws {Violation} */
export function checkWebHistory(history: WebHistory, conditions: Conditions): void {
  const timelines = history.sessions.map((session) => timelineOf(session, history));
  for (const session of timelines) {
    const others = timelines.filter((other) => other !== session && other.user === session.user);
    new SessionCheck(history, conditions, session, others).run();
  }
}

function isStale({ options }: WebHistory, call: Call): boolean {
  return options.onUnavailable === 'stale-read' && call.metOutage;
}

function timelineOf(session: WebSession, history: WebHistory): Timeline {
  const writes = session.writes.toSorted((left, right) => left.call.start - right.call.start);
  const firstSave = (writes[0] as FieldWrite).call;
  const logins = writes.flatMap(({ call, value }) =>
    value === session.user && call.outcome !== 'refused' ? call : [],
  );
  const logouts = history.logouts.filter(
    ({ id = session.id, user = session.user, name = session.name }) =>
      id === session.id && user === session.user && name === session.name,
  );
  // A logout in the same process makes a pending first save succeed without effect.
  const mayBeDropped = logouts.some(({ call }) => call.start > firstSave.start && call.start < firstSave.end);
  const savedBy = firstSave.outcome === 'done' && !mayBeDropped ? firstSave.end : Number.POSITIVE_INFINITY;
  const found = session.observations.filter(({ exists }) => exists);
  const current = session.observations.filter(({ call }) => !isStale(history, call));
  const storedBy = Math.min(savedBy, ...found.map(({ call }) => call.end));
  const seenOwnedBy = Math.min(...found.flatMap(({ call, data }) => (data?.user === undefined ? [] : call.end)));
  const ownedBy = logins[0] === firstSave ? storedBy : seenOwnedBy;
  const liveUntil = Math.max(...current.flatMap(({ call, exists }) => (exists ? call.start : [])));
  return { ...session, firstSave, logins, logouts, current, storedBy, ownedBy, liveUntil };
}

class SessionCheck {
  readonly #history: WebHistory;
  readonly #conditions: Conditions;
  readonly #session: Timeline;
  /** The user's other sessions in this application. */
  readonly #others: readonly Timeline[];
  readonly #ttlMs: number;

  constructor(history: WebHistory, conditions: Conditions, session: Timeline, others: readonly Timeline[]) {
    this.#history = history;
    this.#conditions = conditions;
    this.#session = session;
    this.#others = others;
    this.#ttlMs = session.maxAgeMs ?? history.options.idleMs;
  }

  run(): void {
    const { current, observations, writes } = this.#session;
    for (const seen of observations) this.#checkFields(seen);
    for (const seen of current) if (seen.exists) this.#checkLogouts(seen);
    if (this.#conditions.hasRestores) return;
    for (const { call, exists } of current) {
      if (exists) this.#checkExpiry(call);
      else this.#checkAbsence(call);
    }
    for (const write of writes) this.#checkConflict(write);
    this.#checkLimit();
    const [first, second] = this.#session.regenerations;
    if (first && second) this.#fail('logouts last', `was live for both ${describe(first)} and ${describe(second)}`);
  }

  #fail(invariant: string, problem: string): never {
    throw new Violation(invariant, `${this.#history.framework} session ${this.#session.name} ${problem}`);
  }

  #checkLogouts({ call: read, data }: Observation): void {
    const { hasRestores } = this.#conditions;
    // A backup can hold the session from before it had its user.
    const isByUser = !hasRestores || data?.user !== undefined;
    const ends = [...endsOf(this.#session, isByUser, hasRestores), ...(isByUser ? this.#replacingLogins() : [])];
    const end = ends.find((call) => call.end < read.start && !this.#conditions.mayRestore(call, read));
    if (end !== undefined) this.#fail('logouts last', `is found by ${describe(read)} after ${describe(end)}`);
  }

  /** With a limit of one session, each later login ends this session. */
  #replacingLogins(): Call[] {
    const { userLimit } = this.#history.options;
    if (userLimit?.sessions !== 1 || userLimit.whenFull !== 'drop-oldest') return [];
    return this.#others.flatMap(({ logins: [login], ownedBy }) =>
      login !== undefined && login.start > this.#session.ownedBy ? { ...login, end: ownedBy } : [],
    );
  }

  /** A session ends only by a logout, its own application's limit, or its expiry. */
  #checkAbsence(read: Call): void {
    const { storedBy, liveUntil, firstSave, logouts, logins, renewals } = this.#session;
    const { userLimit, lifetimeMs, touchAfterMs = this.#ttlMs / 100 } = this.#history.options;
    if (read.start < storedBy) return;
    if (read.end < liveUntil) this.#fail('logouts last', `is missing in ${describe(read)}, and found later`);
    const mayActAfter = (position: number) => (call: Call) =>
      call.outcome !== 'refused' && call.start < read.end && effectEnd(call) > position;
    const mayEnd = mayActAfter(Math.max(firstSave.start, liveUntil));
    if (logouts.some(({ call, user }) => mayEnd(call) && (user === undefined || logins.length > 0))) return;
    if (userLimit?.whenFull === 'drop-oldest' && logins.length > 0) {
      const younger = this.#others.filter((other) => other.logins.some(mayActAfter(firstSave.start)));
      if (younger.length >= userLimit.sessions && younger.some((other) => other.logins.some(mayEnd))) return;
    }
    if (lifetimeMs !== undefined && this.#conditions.mayExpire(firstSave, lifetimeMs, read)) return;
    const ttlMs = this.#ttlMs - Number(touchAfterMs);
    let renewed = firstSave;
    for (const { call, isCertain } of renewals) {
      if (!isCertain || call.outcome !== 'done' || call.end > read.start || call.start < renewed.start) continue;
      if (call.end < liveUntil || !this.#conditions.mayExpire(renewed, ttlMs, call)) renewed = call;
    }
    if (this.#conditions.mayExpire(renewed, ttlMs, read)) return;
    this.#fail('sessions last', `is missing in ${describe(read)}, but nothing ended it after ${describe(renewed)}`);
  }

  #checkExpiry(read: Call): void {
    const { renewals, firstSave } = this.#session;
    const { lifetimeMs } = this.#history.options;
    const isIdle = renewals.every(
      ({ call }) =>
        call === read ||
        call.outcome === 'refused' ||
        call.start > read.end ||
        this.#conditions.mustExpire(call, this.#ttlMs, read),
    );
    const isOld =
      lifetimeMs && firstSave.outcome === 'done' && this.#conditions.mustExpire(firstSave, lifetimeMs, read);
    if (isIdle || isOld) this.#fail('sessions expire on time', `is still found by ${describe(read)}`);
  }

  #checkFields({ call: read, data }: Observation): void {
    if (data === undefined) return;
    const mayBeOld = this.#conditions.hasRestores || isStale(this.#history, read);
    for (const field of fieldNames) {
      const writes = this.#session.writes.filter((write) => write.field === field);
      const visible = visibleWrites(writes, read, mayBeOld ? () => false : realTimeOrder);
      // A save that has lost its result reports ENOENT if the session has ended since, although it was applied.
      // After that save, only a stale read or a restore can show its change.
      const ended = writes.filter(
        ({ call }) => call.code === 'ENOENT' && call.start < read.end && (mayBeOld || read.start < call.end),
      );
      if ([...visible, ...ended].some(({ value }) => value === data[field])) continue;
      const expected = visible.map(({ call }) => describe(call)).join(' or ');
      this.#fail('changes are kept', `has ${field}=${data[field]} in ${describe(read)}, after ${expected}`);
    }
  }

  /** With `reject`, a save fails if, and only if, another request has changed one of its fields since the read. */
  #checkConflict({ call, request, field, value, isCertain }: FieldWrite): void {
    const { writes, liveUntil, firstSave } = this.#session;
    const rejects = this.#history.options.conflict === 'reject';
    const { read = firstSave } = request;
    const rivals = writes.filter((other) => other.request !== request && other.call.outcome !== 'refused');
    if (call.code === 'CONFLICT') {
      const fields = writes.flatMap((other) => (other.call === call ? other.field : []));
      const since = isStale(this.#history, read) ? 0 : read.start;
      const concurrent = rivals.filter((other) => other.call.start < call.end && effectEnd(other.call) > since);
      const isTrue = this.#conditions.hasFalseConflicts || concurrent.some((other) => fields.includes(other.field));
      if (!(rejects && isTrue)) this.#fail('conflicts are reported', `had no conflict with ${describe(call)}`);
    }
    if (!rejects || !isCertain || call.outcome !== 'done' || call.end > liveUntil || request.read === undefined) return;
    const ofField = rivals.filter((other) => other.field === field && effectEnd(other.call) > read.start);
    // Equal values are no conflict. Only deletions and users can repeat a value.
    if (ofField.some((other) => other.value === undefined || other.value === value)) return;
    const lost = ofField.find(
      (other) => other.isCertain && other.call.start > read.end && realTimeOrder(other.call, call),
    );
    if (lost) this.#fail('conflicts are reported', `lost ${describe(lost.call)} to ${describe(call)}`);
  }

  #checkLimit(): void {
    const { ownedBy, liveUntil, writes } = this.#session;
    const { sessions = Number.POSITIVE_INFINITY, whenFull } = this.#history.options.userLimit ?? {};
    const live = this.#others.filter((other) => other.ownedBy <= ownedBy && ownedBy < other.liveUntil);
    if (ownedBy < liveUntil && live.length >= sessions)
      this.#fail('device limits hold', `exceeds a limit of ${sessions}, beside ${live.map(({ name }) => name)}`);
    for (const { call } of writes.filter((write) => write.call.code === 'USER_LIMIT')) {
      const mayBeLive = this.#others.filter(
        (other) =>
          other.logins.some(({ start }) => start < call.end) &&
          !endsOf(other, true, false).some(({ end }) => end < call.start),
      );
      if (whenFull !== 'reject' || mayBeLive.length < sessions)
        this.#fail('device limits hold', `was within the limit in ${describe(call)}`);
    }
  }
}

/** The acknowledged logouts that came after a session's login, or after its start in the same process. */
function endsOf(session: Timeline, includesUsers: boolean, hasRestores: boolean): Call[] {
  const { logouts, firstSave, logins, storedBy, ownedBy } = session;
  return logouts.flatMap(({ call, id, name, user }) => {
    if (call.outcome !== 'done' || (user !== undefined && !includesUsers)) return [];
    // `clear` deletes the sessions that it lists, and so none that only a backup holds.
    if (hasRestores && (id ?? name ?? user) === undefined) return [];
    if (call.start > (user === undefined ? storedBy : ownedBy)) return call;
    const isOwn = call.caller === firstSave.caller && call.startMs > firstSave.startMs;
    return isOwn && (user === undefined || logins[0] === firstSave) ? call : [];
  });
}
