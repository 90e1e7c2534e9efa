/**
 * Checks restores against the manual's guarantees:
 *
 * - A session that was deleted after the backup stays deleted, unless the operator includes deleted sessions.
 *   A session that has lost its user counts as deleted.
 * - Once the restore has registered with the cluster, it undoes no newly acknowledged deletion (by ID, by user or by
 *   flush, within its scope), even of a session that exists only in the backup.
 * - A login with a limit of one session and `drop-oldest` counts as such a deletion, within the limit's prefix.
 * - If tombstones were dropped, only deletions up to that cutoff may be undone, and only after a warning.
 * - Unless the operator chose to keep the logins, none returns whose logout was acknowledged after the backup, even if
 *   the cluster lacked it then. If the operator chose to end them, none returns at all.
 * - Every other session of the backup comes back. A merge leaves existing sessions alone, and a replacement drops them.
 *
 * In ambiguous cases, as after a write that found no session or has an unknown outcome, a session may return or not.
 */
import { sinceVersion } from '@holdfast/protocol';
import { tombstoneRetention } from '@holdfast/sessions';
import { Violation } from '../invariants/violation.ts';
import { show } from './compare.ts';
import { covers, type Deletion, isLoginData } from './deletions.ts';
import type { Ended } from './endings.ts';
import { type History, isLive, type Position, type Session } from './history.ts';
import { isLoginIn } from './restored-logins.ts';

/**
 * Before state machine version 6, a key younger than this with no user or TTL may leave no tombstone if EXPIRE deletes
 * it.
 */
const CREATION_MS = 1_000;

/** One run of the restore command. */
export interface Restore {
  readonly id: string;
  readonly mode: 'merge' | 'replace';
  /** The state that the backup holds. */
  readonly backup: Position;
  readonly includesDeleted: boolean;
  /** What the operator chose for the backup's logins, with an option or when asked. */
  logins?: 'end' | 'keep' | undefined;
  /** When the operator started the command. */
  readonly start: Position;
  /** When the command reported its registration with the cluster, or began to read the backup if that was earlier. */
  registration?: Position;
  /** The cutoff when the command warned that logouts may be undone because tombstones were dropped. */
  warnedCutoff?: Position;
  /** The command's error, if it reported that the restore changed nothing. */
  failure?: string;
  outcome?: { readonly position: Position; readonly restored: ReadonlyMap<string, Session> };
}

/** The revision of the session that a node stores under an ID, even if that has expired. */
export type RevisionOf = (id: string) => number | undefined;

/** The states when a request was sent, and when its reply arrived. */
type Window = Readonly<Record<'from' | 'to', Position>>;

interface Logged {
  readonly position: Position;
  readonly deletion: Deletion;
  /** The session that the write removed. */
  readonly removed?: Session | undefined;
}

export class RestoreOracle {
  readonly restores = new Map<string, Restore>();
  /** Counts restored sessions, and sessions that a client deleted while they existed only in the backup. */
  readonly counts = { restoredSessions: 0, logoutsOfMissingSessions: 0, loginsEndedInRestores: 0 };
  /** The last state whose tombstones were dropped to free space. */
  cutoff: Position = -1;
  readonly #history: History;
  /** Every write in the log that has or may have deleted something. */
  readonly #logged: Logged[] = [];
  readonly #acknowledged: { readonly window: Window; readonly deletion: Deletion }[] = [];
  /** The logins that have ended their user's other sessions. */
  readonly #logins: Logged[] = [];
  /** Client flushes that are in flight, or whose outcome is unknown. */
  readonly #flushes = new Set<Deletion>();

  constructor(history: History) {
    this.#history = history;
  }

  /** Records the possible deletions of an applied write, given the IDs that it named and the changes that it made. */
  written(
    named: readonly string[],
    changes: ReadonlyMap<string, Session | undefined>,
    byUser: readonly Deletion[],
    ended: readonly Ended[],
  ): void {
    const { position } = this.#history;
    const [before, after] = [this.#history.at(position - 1), this.#history.at(position)];
    // Older state machine versions may ignore the token's scope when they record a deletion by user.
    const isExact = after.version >= sinceVersion.mergeRule;
    for (const deletion of byUser)
      this.#logged.push({ position, deletion: isExact ? deletion : { ...deletion, scope: undefined } });
    for (const { id, session, cause } of after.version >= sinceVersion.userTombstones ? ended : []) {
      if (cause === 'user-removed' && session.user !== null)
        this.#logged.push({ position, deletion: { id }, removed: session });
    }
    for (const id of new Set([...named, ...changes.keys()])) {
      const [old, now] = [before.get(id), after.get(id)];
      // Before version 6, deleting a new key by setting an expiry in the past may leave no tombstone.
      const isNew = old?.user === null && old.expiresAt === null && after.timeMs - old.createdAt < CREATION_MS;
      const isUnrecorded = !isExact && isNew && changes.get(id) !== undefined;
      if (now === undefined) this.#logged.push({ position, deletion: { id }, removed: isUnrecorded ? undefined : old });
      // The session may have been deleted and created again.
      else if (now.createdRevision !== old?.createdRevision) this.#logged.push({ position, deletion: { id } });
    }
  }

  /** Records the deletions of a login that has just created or changed its session. */
  loggedIn(deletions: readonly Deletion[]): void {
    for (const deletion of deletions) this.#logins.push({ position: this.#history.position, deletion });
  }

  /** Marks flushes as in flight. Call the returned function once their outcome is known. */
  beginFlushes(flushes: readonly Deletion[]): () => void {
    for (const flush of flushes) this.#flushes.add(flush);
    return () => {
      for (const flush of flushes) this.#flushes.delete(flush);
    };
  }

  /**
   * Records that a flush was applied. Which keys it may delete is taken from the clients' pending flushes, because a
   * bug could put a wrong scope in the log.
   * @param sparesLogins false at state machine version 10, where a restore applies a FLUSHDB to login records too
   */
  flushed(sparesLogins: boolean): void {
    for (const flush of this.#flushes) {
      const deletion = sparesLogins ? flush : { ...flush, isFlushdb: false };
      this.#logged.push({ position: this.#history.position, deletion });
    }
  }

  /** Checks that only a FLUSHALL deletes a login record or a marker. @throws {Violation} */
  checkFlushOf(id: string): void {
    const session = this.#history.at().get(id);
    if (session && isLoginData(id, session) && ![...this.#flushes].some((flush) => covers(flush, id, session)))
      throw new Violation('effects match the model', `a FLUSHDB deletes ${show(id)}`);
  }

  /** Records acknowledged deletions, and checks that no restore undid them while in flight. @throws {Violation} */
  acknowledged(deletions: readonly Deletion[], window: Window): void {
    if (this.restores.size === 0) return;
    for (const deletion of deletions) {
      this.#acknowledged.push({ window, deletion });
      for (const restore of this.restores.values()) {
        const { position = -1, restored = [] } = restore.outcome ?? {};
        if (window.from >= position || !this.#isPromised(restore, deletion, window.from, position)) continue;
        for (const [id, session] of restored) {
          if (covers(deletion, id, session) && this.#history.at(window.to).get(id) === session)
            throw undone(restore, id, `${show(deletion)} was acknowledged`);
        }
      }
    }
  }

  /**
   * Adds the state after a restore to the history.
   * @param revisionBefore sessions with a later revision are from the backup
   * @throws {Violation}
   */
  complete(restore: Restore, revisionBefore: number, revisionOf: RevisionOf): void {
    if (restore.failure !== undefined)
      throw new Violation('errors are true', `a restore commits after ${restore.failure}`);
    const history = this.#history;
    const [backup, live] = [history.at(restore.backup), history.at()];
    const changes = new Map<string, Session | undefined>();
    const restored = new Map<string, Session>();
    for (const id of live.ids()) {
      const [session, revision = 0] = [backup.get(id), revisionOf(id)];
      const isBack = revision > revisionBefore;
      const isKept = restore.mode === 'merge' && live.get(id) !== undefined;
      if (isKept && isBack) throw new Violation('a merge changes no existing session', `it replaces ${show(id)}`);
      if (isKept) continue;
      if (restore.mode === 'replace') changes.set(id, undefined);
      if (!isLive(session, live.timeMs)) continue;
      this.#judge(restore, id, session, isBack);
      const revisions = { revision, createdRevision: revision, storedRevision: revision, fieldRevisions: new Map() };
      if (isBack) restored.set(id, { ...session, ...revisions });
    }
    history.add(live, new Map([...changes, ...restored]));
    restore.outcome = { position: history.position, restored };
    this.counts.restoredSessions += restored.size;
  }

  #judge(restore: Restore, id: string, session: Session, isBack: boolean): void {
    const history = this.#history;
    const { position } = history;
    const isLogin = isLoginIn(history, restore, id, session);
    if (isBack && isLogin === true) this.#judgeLogin(restore, id, session);
    const isEnded = restore.logins === 'end' && isLogin !== false;
    if (!isBack && isEnded) this.counts.loginsEndedInRestores += 1;
    const since = restore.includesDeleted ? restore.start : restore.backup;
    const logged = this.#logged.filter((write) => write.position > since && covers(write.deletion, id, session));
    const removal = logged.find((write) => this.#isRemembered(restore, write));
    const logout = this.#acknowledged.find(
      ({ window, deletion }) =>
        covers(deletion, id, session) && this.#isPromised(restore, deletion, window.from, position),
    );
    if (isBack && removal !== undefined) throw undone(restore, id, `it was deleted at ${removal.position}`);
    if (isBack && logout !== undefined) throw undone(restore, id, `${show(logout.deletion)} was acknowledged`);
    // A session that the cluster had may outlast a login, such as its own, so only those that it lacked are judged.
    const login = this.#logins.find(
      (write) =>
        covers(write.deletion, id, session) &&
        this.#isPromised(restore, write.deletion, write.position - 1, position) &&
        [write.position, position].every((at) => history.at(at).get(id) === undefined),
    );
    if (isBack && login !== undefined && !history.hasExpired(id, 0))
      throw undone(restore, id, `a login ended it at ${login.position}`);
    // A deletion of all of its user's sessions may have kept this session from being restored. The cluster then leaves
    // a tombstone with the session's ID but no user. Record a deletion by ID, because later restores may skip that ID
    // for any owner.
    const mayBeMissed = !isBack && removal === undefined && history.at().version >= sinceVersion.mergeRule;
    const missed = logged.findLast((write) => write.position > restore.start && 'user' in write.deletion);
    if (mayBeMissed && missed !== undefined) this.#logged.push({ position: missed.position, deletion: { id } });
    if (removal === undefined && logout !== undefined) this.counts.logoutsOfMissingSessions += 1;
    // A session may also stay absent if its live version has expired, even though the backup's version has not.
    if (isBack || isEnded || logged.length > 0 || logout !== undefined || history.hasExpired(id, since)) return;
    const problem = `${describe(restore)} omits ${show(id)} of user ${session.user}, which nobody has deleted`;
    throw new Violation('a restore brings back the rest', problem);
  }

  /** @throws {Violation} unless this login may return */
  #judgeLogin(restore: Restore, id: string, session: Session): void {
    const { logins, includesDeleted, backup, start } = restore;
    const history = this.#history;
    if (logins === 'end')
      throw new Violation('ending drops exactly the logins', `${describe(restore)} brings back ${show(id)}`);
    if (logins === 'keep' || includesDeleted) return;
    // A logout that an earlier restore has hidden is too rare to wait for, so check the rule that prevents it.
    if ([...this.restores.values()].some(({ outcome }) => outcome !== undefined && outcome.position > backup))
      throw new Violation(
        'logins return only by choice',
        `${describe(restore)} follows a restore, but brings back ${show(id)}`,
      );
    // A tombstone may end during a restore that began in time.
    const isInTime = !this.#mayBeForgotten(backup, start);
    const logout = this.#acknowledged.find(
      ({ window, deletion }) =>
        window.from >= backup &&
        covers(deletion, id, session) &&
        history.at(window.to).get(id) === undefined &&
        !(isInTime && this.#mayBeForgotten(window.from, history.position)),
    );
    if (logout === undefined) return;
    const problem = `${describe(restore)} brings back ${show(id)}, but ${show(logout.deletion)} was acknowledged`;
    throw new Violation('logins return only by choice', problem);
  }

  #isRemembered(
    { includesDeleted, registration = 1 / 0, warnedCutoff = -1 }: Restore,
    { position, removed }: Logged,
  ): boolean {
    if (removed === undefined || position <= warnedCutoff || this.#mayBeForgotten(position, this.#history.position))
      return false;
    const { version } = this.#history.at(position);
    if (position > registration && version >= sinceVersion.missedWrites) return true;
    // For a lock-like key (no user, a TTL, never updated), the tombstone lasts only until the key would have expired.
    const isLikeLock =
      removed.user === null && removed.expiresAt !== null && removed.revision === removed.createdRevision;
    return !includesDeleted && !isLikeLock;
  }

  /** Whether the manual guarantees that a restore finishing at `completion` does not undo a deletion sent at `sent`. */
  #isPromised({ registration }: Restore, deletion: Deletion, sent: Position, completion: Position): boolean {
    if (registration === undefined || sent < registration || this.#mayBeForgotten(sent, completion)) return false;
    return (
      this.#history.at(registration).version >= ('id' in deletion ? sinceVersion.missedWrites : sinceVersion.mergeRule)
    );
  }

  #mayBeForgotten(from: Position, to: Position): boolean {
    return this.#history.at(to).timeMs - this.#history.at(from).timeMs >= tombstoneRetention.value;
  }
}

function describe({ mode, backup, includesDeleted, registration }: Restore): string {
  return `a ${mode}${includesDeleted ? ' with deleted sessions' : ''} of state ${backup}, registered at ${registration},`;
}

function undone(restore: Restore, id: string, reason: string): Violation {
  return new Violation('a restore undoes no deletion', `${describe(restore)} brings back ${show(id)}, but ${reason}`);
}
