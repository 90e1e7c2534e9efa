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

const PASSES_MAX = 5;
/** So many deletions can be sent together. */
const PARTS_MAX = 64;
const SAMPLE_ITEMS = 1_000;
/** The next step is part of the message, because applications do not log hints. */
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
   * Deletes under the prefixes that the survey has found, until it finds no session, because a login can create one under another
   * prefix before it ends. Where that cannot make the logout final, it deletes the whole selection.
   * @throws {RequestError} CONFLICT if the sessions of another application remain
   */
  async delete(options: DeleteOptions = {}): Promise<number> {
    const { onProgress, reason: _reason, ...call } = options;
    let total = 0;
    for (let pass = 0; pass < PASSES_MAX && this.#parts.length > 0 && this.#parts.length <= PARTS_MAX; pass += 1) {
      total = await this.#deleteParts(options, total);
      // The look comes second, so that it sees what a restore that has just finished has brought back.
      const awaitsRestore = await this.#selection.awaitsRestore(call).catch(failAfter(total));
      await this.#look(call).catch(failAfter(total));
      if (this.#parts.length === 0 && !awaitsRestore) return total;
      if (this.#parts.length > 0 && this.applications.length > 1) {
        const problem = `${STRANGER}; sessions deleted so far: ${total}`;
        throw new RequestError({ code: 'CONFLICT', id: '', currentRevision: null, problem });
      }
    }
    // Even if it finds nothing, this checks the token's role, is audited, and keeps a restore from bringing the user's sessions back.
    const rest = { ...options, onProgress: (deleted: number) => onProgress?.(total + deleted) };
    return total + (await this.#selection.delete(rest).catch(failAfter(total)));
  }

  /** The deletions are sent together, so that a login has no time to move between the parts. Returns the new total. */
  async #deleteParts(options: DeleteOptions, deletedBefore: number): Promise<number> {
    const parts = this.#parts;
    const except = (id: string): boolean => !parts.some((part) => covers(part, this.#partOf(id)));
    // A deletion with further conditions lists its sessions, so one suffices.
    const deletions = this.#selection.isByUser
      ? parts.map(({ prefix, db }) => [this.#selection.within(prefix, db), options] as const)
      : [[this.#selection, { ...options, except }] as const];
    let total = deletedBefore;
    const results = await Promise.allSettled(
      deletions.map(async ([selection, each]) => {
        let counted = 0;
        const count = (deleted: number): number => {
          [total, counted] = [total + deleted - counted, deleted];
          return total;
        };
        const onProgress = (deleted: number): void => options.onProgress?.(count(deleted));
        count(await selection.delete({ ...each, onProgress }));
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
    // A deletion whose prefix is a whole key would count as that of one device.
    const start = startOfLogin(key).slice(0, key.length - 1);
    const prefix = start.startsWith(given) ? start : given;
    if (db !== null && isInScope({ db, prefix }, id)) return { db, prefix };
    // The start of a binary key may be no text.
    return { db: undefined, prefix: id.slice(0, id.length - key.length + 1 + start.length) };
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
