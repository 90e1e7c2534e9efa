/** Logs a user ID out of its only application, and spares a stranger with that ID who logs in elsewhere meanwhile. */
import {
  type Application,
  ApplicationSurvey,
  isInScope,
  type ListItem,
  locate,
  prefixOfSession,
  RequestError,
  startOfLogin,
} from '@holdfast/protocol';
import { failAfter } from './delete-many.ts';
import type { CallOptions, DeleteOptions, Selection } from './selection.ts';

const PASSES_MAX = 20;
const SAMPLE_ITEMS = 1_000;
/** The next step is part of each message, because applications do not log hints. */
const OUTRUN = 'the deletion is incomplete, because the user kept getting new sessions: repeat it';
const STRANGER =
  'this user ID has meanwhile logged in to another application, where it can be a different person: list its sessions, and delete them if they belong to the same user';

/** A key prefix in a database. Without a database, it is the prefix of an ID. */
interface Part {
  readonly db: number | undefined;
  readonly prefix: string;
}

export class LoginSurvey {
  /** Those of all sessions that the survey has seen. */
  applications: readonly Application[] = [];
  readonly #selection: Selection;
  readonly #survey = new ApplicationSurvey();
  /** Together, they cover the sessions that were seen last. */
  #parts: readonly Part[] = [];

  private constructor(selection: Selection) {
    this.#selection = selection;
  }

  /** Finds the applications of the selected sessions, and counts no access. */
  static async of(selection: Selection, options: CallOptions = {}): Promise<LoginSurvey> {
    const survey = new LoginSurvey(selection);
    await survey.#look(options);
    return survey;
  }

  /**
   * Deletes under the prefixes that the survey has found, unless it has found several applications. A login can create a session under
   * another prefix until its deletion, so the last pass must find none.
   * @throws {RequestError} CONFLICT if sessions remain
   */
  async delete(options: DeleteOptions = {}): Promise<number> {
    // A deletion that finds nothing still checks the token's role, is audited, and stops late writes.
    if (this.#parts.length === 0) return this.#selection.delete(options);
    const { onProgress: _onProgress, reason: _reason, ...call } = options;
    let total = 0;
    for (let pass = 0; pass < PASSES_MAX && this.applications.length <= 1; pass += 1) {
      const parts = this.#parts;
      total = await this.#deleteParts(options, total);
      await this.#look(call).catch(failAfter(total));
      // The deletion under one prefix is atomic, so whatever is there now has logged in afterwards.
      const [only] = parts.length === 1 ? parts : [];
      const isFinal = this.#parts.every((part) => only !== undefined && covers(only, part));
      if (isFinal) return total;
    }
    const problem = `${this.applications.length > 1 ? STRANGER : OUTRUN}; sessions deleted so far: ${total}`;
    throw new RequestError({ code: 'CONFLICT', id: '', currentRevision: null, problem });
  }

  /** The deletions are sent together, so that a login has no time to move between the parts. Returns the new total. */
  async #deleteParts(options: DeleteOptions, deletedBefore: number): Promise<number> {
    let total = deletedBefore;
    const results = await Promise.allSettled(
      this.#parts.map(async ({ prefix, db }) => {
        let counted = 0;
        const count = (deleted: number): number => {
          [total, counted] = [total + deleted - counted, deleted];
          return total;
        };
        const onProgress = (deleted: number): void => options.onProgress?.(count(deleted));
        count(await this.#selection.within(prefix, db).delete({ ...options, onProgress }));
      }),
    );
    for (const result of results) if (result.status === 'rejected') failAfter(total)(result.reason);
    return total;
  }

  async #look(options: CallOptions): Promise<void> {
    const parts = new Map<string, Part>();
    for await (const { id } of this.#selection.items(options)) {
      this.#survey.add(id, null);
      const part = this.#partOf(id);
      parts.set(`${part.db} ${part.prefix}`, part);
    }
    this.#parts = [...parts.keys()].sort().reduce<Part[]>((widest, name) => {
      const [part, last] = [parts.get(name) as Part, widest.at(-1)];
      if (last === undefined || !covers(last, part)) widest.push(part);
      return widest;
    }, []);
    if (parts.size === 0) return;
    // A package creates the record before it saves the session, so this pass sees the record of every session above.
    if (this.#survey.needsData)
      for await (const { id, data } of this.#selection.items(options, true)) this.#survey.add(id, data);
    this.applications = await this.#withoutOwnStore(this.#survey.applications(), options);
  }

  #partOf(id: string): Part {
    const [{ db, key }, given] = [locate(id), this.#selection.keyPrefix];
    const start = startOfLogin(key);
    const prefix = start.startsWith(given) ? start : given;
    return db !== null && isInScope({ db, prefix }, id) ? { db, prefix } : { db: undefined, prefix: id };
  }

  /**
   * A native store's sessions from before Express's package lack its state, and so look like a second application beside
   * the login records. Other users' sessions show whether that store belongs to these records.
   */
  async #withoutOwnStore(applications: Application[], options: CallOptions): Promise<Application[]> {
    const [store, records] = applications.toSorted((left, right) => left.guards.length - right.guards.length);
    if (applications.length !== 2 || store?.guards.length !== 0 || !records?.guards.length) return applications;
    const request = { limit: SAMPLE_ITEMS, cursor: null, withData: true };
    const hasState = ({ id, data, metadata }: ListItem): boolean =>
      metadata.user !== null &&
      store.sessionPrefixes.includes(prefixOfSession(locate(id).key)) &&
      records.guards.some((guard) => Buffer.from(data ?? []).includes(`holdfast:${guard}`));
    const sample = await this.#selection.within(store.prefix, store.db, {}).list(request, options);
    return sample.items.some(hasState) ? [records] : applications;
  }
}

function covers(wider: Part, part: Part): boolean {
  return wider.db === part.db && part.prefix.startsWith(wider.prefix);
}
