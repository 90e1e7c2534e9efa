/** The maximum number of new sessions that are remembered after a failed save. */
const FAILED_MAX = 10_000;

/** A session object that has been saved, but is not known to be stored. Its next save would create the session. */
export class Creation {
  readonly sessionId: string;
  /** The user in the latest save. */
  user: string | undefined;
  /** The session was destroyed, or may have been: nothing may create it any more. */
  isEnded = false;
  /** Resolves when the latest save finishes; undefined if no save is in flight. */
  saving: Promise<void> | undefined;

  constructor(sessionId: string) {
    this.sessionId = sessionId;
  }
}

/**
 * The cluster drops a save of a deleted session only if the save names a revision. A new session has none, so the store
 * itself must keep its saves from undoing a logout.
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
   * Ends the creations of one user, or all of them.
   * @returns their pending saves, which a deletion that names no IDs could overtake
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
    // An evicted creation is ended, because a later logout could no longer reach it.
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
