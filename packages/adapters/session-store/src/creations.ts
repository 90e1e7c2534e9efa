/** The maximum number of new sessions that are remembered after a failed save. */
const FAILED_MAX = 10_000;

/** A new session that is not yet known to be stored, so its next save would create it. */
export class Creation {
  readonly sessionId: string;
  /** The user who owns the session, as of the latest save. */
  user: string | undefined;
  /** Set once the session was, or may have been, destroyed. Later saves must not create it. */
  isEnded = false;
  /** Resolves when the latest save finishes; undefined if no save is in flight. */
  saving: Promise<void> | undefined;

  constructor(sessionId: string) {
    this.sessionId = sessionId;
  }
}

/**
 * Tracks new sessions, so that a late save cannot recreate one after a logout. Stored sessions need no tracking: their
 * saves carry a revision, and the cluster drops such a save if the session was deleted. A new session has no revision
 * yet.
 */
export class Creations {
  readonly #bySession = new Map<string, Set<Creation>>();
  /** Creations whose latest save failed, oldest first. */
  readonly #failed = new Set<Creation>();

  /** Remembers a creation until one of its saves succeeds. */
  track(creation: Creation, save: Promise<unknown>): void {
    const { sessionId } = creation;
    this.#bySession.set(sessionId, (this.#bySession.get(sessionId) ?? new Set()).add(creation));
    this.#failed.delete(creation);
    const ended = (hasFailed: boolean): void => {
      if (creation.saving !== saving) return;
      creation.saving = undefined;
      if (hasFailed && !creation.isEnded) this.#keep(creation);
      else this.#forget(creation);
    };
    const saving = save.then(
      () => ended(false),
      () => ended(true),
    );
    creation.saving = saving;
  }

  endSession(sessionId: string): void {
    for (const creation of this.#bySession.get(sessionId) ?? []) this.#end(creation);
  }

  /**
   * Prevents further saves of one user's new sessions, or of all new sessions.
   * @returns the saves in flight. Await them before deleting by user or prefix, or the deletion could miss their
   *   sessions.
   */
  endAll(user?: string): Promise<void>[] {
    const all = [...this.#bySession.values()].flatMap((creations) => [...creations]);
    const ending = all.filter((creation) => user === undefined || creation.user === user);
    for (const creation of ending) this.#end(creation);
    return ending.flatMap(({ saving }) => saving ?? []);
  }

  #keep(creation: Creation): void {
    this.#failed.add(creation);
    const [oldest] = this.#failed;
    // Over the limit, stop tracking the oldest session. A logout could no longer block its saves, so block them now.
    if (oldest !== undefined && this.#failed.size > FAILED_MAX) this.#end(oldest);
  }

  #end(creation: Creation): void {
    creation.isEnded = true;
    if (creation.saving === undefined) this.#forget(creation);
  }

  #forget(creation: Creation): void {
    this.#failed.delete(creation);
    const creations = this.#bySession.get(creation.sessionId);
    creations?.delete(creation);
    if (creations?.size === 0) this.#bySession.delete(creation.sessionId);
  }
}
