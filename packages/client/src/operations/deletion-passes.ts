/** Lists and deletes the sessions that match a filter, until it is certain that none was missed. */
import { Threshold } from '@holdfast/base';
import {
  type Answers,
  type FailureCode,
  isRequestError,
  type ListFilter,
  limits,
  loginKeyOf,
  type Operation,
  type Request,
  RequestError,
} from '@holdfast/protocol';
import type { RequestOptions } from '../options.ts';
import { MovedSessions, type Revision } from './moved-sessions.ts';

const pageItems = new Threshold('client.deletionPageItems', limits.idsPerCommandMax, [2, 16]);
/** The maximum number of passes over the list. A session that changed during one pass is retried in the next. */
const PASSES_MAX = 20;
/** The first passes delete a session only if it is unchanged since it was listed. Later passes may skip that check. */
const GUARDED_PASSES = 2;
/** How often a pass tries to delete the sessions that keep moving, at their latest IDs. */
const ATTEMPTS_PER_PASS = 20;
/** Filter conditions that an ordinary save does not affect, so a session that was saved after listing still matches. */
const labelConditions: readonly string[] = ['prefix', 'shard', 'user', 'tag', 'createdBefore', 'createdAfter'];
/** The next step is part of each message, because applications do not log hints. */
const OUTRUN =
  'the deletion is incomplete, because matching sessions kept changing or getting new IDs: repeat it, or delete them by user, without other conditions';
const EVENTS_LOST =
  'the deletion may be incomplete, because the events that show new IDs were dropped before it could read them: repeat it with a longer prefix, or when there are fewer writes';

export interface Executor {
  execute<O extends Operation>(request: Extract<Request, { type: O }>, options?: RequestOptions): Promise<Answers[O]>;
}

export interface Deletion {
  readonly client: Executor;
  readonly filter: ListFilter;
  readonly except: ((id: string) => boolean) | undefined;
  /** These apply to each request. */
  readonly options: RequestOptions;
  /** Called with the number of sessions that each command has deleted. */
  readonly count: (deleted: number) => void;
  /** Tries to delete all remaining sessions with one atomic command, and resolves to whether that succeeded. */
  readonly deleteAtOnce: (() => Promise<boolean>) | undefined;
}

/** @throws {RequestError} CONFLICT when sessions changed or moved faster than they could be deleted */
export async function deleteInPasses(deletion: Deletion): Promise<void> {
  const { client, filter, except, options, deleteAtOnce } = deletion;
  const isByLabels = Object.keys(filter).every((name) => labelConditions.includes(name));
  let missed: string | undefined;
  let followsMoves = false;
  for (let number = 0; number < PASSES_MAX; number += 1) {
    // A guarded pass skips sessions that changed since they were listed, so a constantly saved session would never be
    // deleted. Later passes drop the guard, unless a save could change whether a session matches the filter.
    const pass = new Pass(deletion, number < GUARDED_PASSES || !isByLabels);
    // Only a pass after an uncertain one follows events, because most of them would report its own deletions, with their data.
    const moves: MovedSessions | undefined =
      !followsMoves || filter.shard !== undefined
        ? undefined
        : await MovedSessions.begin((query) => client.execute<'watch'>(query, options), filter, except);
    followsMoves = !(await pass.run(moves));
    // Until its deletion, a login can create records that the list lacks, so a user's last pass must find no login.
    if ((!followsMoves && pass.login === undefined) || (await deleteAtOnce?.())) return;
    missed = pass.missed ?? (followsMoves ? undefined : pass.login);
  }
  const problem = missed === undefined ? EVENTS_LOST : OUTRUN;
  throw new RequestError({ code: 'CONFLICT', id: missed ?? '', currentRevision: null, problem });
}

class Pass {
  /** An ID from a batch that was not deleted whole. */
  missed: string | undefined;
  /** A login record that a pass by user has listed. */
  login: string | undefined;
  /** Whether a listed session may still exist under its ID. */
  #hasSkipped = false;
  readonly #deletion: Deletion;
  readonly #isGuarded: boolean;

  constructor(deletion: Deletion, isGuarded: boolean) {
    this.#deletion = deletion;
    this.#isGuarded = isGuarded;
  }

  /** Resolves to whether every session that matched at the start of the pass is certainly gone. */
  async run(given: MovedSessions | undefined): Promise<boolean> {
    const { client, filter, except, options } = this.#deletion;
    let moves = given;
    let isOnePage = true;
    let cursor: string | null = null;
    for (;;) {
      const query = { type: 'list', filter, limit: pageItems.value, cursor } as const;
      const page: Answers['list'] = await client.execute<'list'>(query, options);
      cursor = page.cursor;
      const items = page.items.filter(({ id }) => !except?.(id));
      if (filter.user !== undefined) this.login ??= items.find(({ id }) => loginKeyOf(id) !== undefined)?.id;
      await this.#delete(items.map(({ id, metadata }) => ({ id, revision: metadata.revision })));
      if (cursor === null) break;
      isOnePage = false;
      pageItems.isReachedBy(page.items.length);
      // A node retains few events, so they are read during the pass.
      if (moves !== undefined && !(await isRetained(moves.catchUp()))) moves = undefined;
    }
    // One page shows a single moment. A shard is a property of the ID, so a filter by shard does not follow moves.
    if (this.missed === undefined && (isOnePage || filter.shard !== undefined)) return true;
    return moves !== undefined && this.#deleteMoved(moves);
  }

  async #deleteMoved(moves: MovedSessions): Promise<boolean> {
    for (let attempt = 0; attempt < ATTEMPTS_PER_PASS && !this.#hasSkipped; attempt += 1) {
      if (!(await isRetained(moves.catchUp()))) return false;
      if (moves.isEmpty) return true;
      // A session that moves without a pause is gone again by now. The best chance is right after its next move.
      if (attempt % 2 === 1 && !(await isRetained(moves.awaitMove()))) return false;
      if (await this.#delete(moves.take())) return true;
    }
    return false;
  }

  /** Resolves to whether it deleted all of these sessions. */
  async #delete(sessions: readonly Revision[]): Promise<boolean> {
    let isComplete = true;
    for (let at = 0; at < sessions.length;) {
      const batch = sessions.slice(at, at + limits.idsPerCommandMax);
      const { deleted, changed, left } = await this.#deleteBatch(batch);
      // A session that was not deleted has changed, ended or moved to a new ID.
      if (deleted < batch.length - left) [isComplete, this.missed] = [false, batch[0]?.id];
      this.#hasSkipped ||= changed > 0;
      at += batch.length - left;
      this.#deletion.count(deleted);
    }
    return isComplete;
  }

  async #deleteBatch(sessions: readonly Revision[]): Promise<Answers['delete-unchanged']> {
    const { client, options } = this.#deletion;
    try {
      if (this.#isGuarded)
        return await client.execute<'delete-unchanged'>({ type: 'delete-unchanged', sessions }, options);
      const ids = sessions.map(({ id }) => id);
      return { ...(await client.execute<'delete'>({ type: 'delete', ids }, options)), changed: 0 };
    } catch (error) {
      if (!hasCode(error, 'RESULT_DROPPED')) throw error;
      // The command was applied, but may have kept any of the sessions.
      return { deleted: 0, changed: sessions.length, left: 0 };
    }
  }
}

/** Resolves to false if the node no longer has the events to read. */
async function isRetained(reading: Promise<void>): Promise<boolean> {
  try {
    await reading;
    return true;
  } catch (error) {
    if (!hasCode(error, 'COMPACTED')) throw error;
    return false;
  }
}

export function hasCode(error: unknown, code: FailureCode): error is RequestError {
  return isRequestError(error) && error.code === code;
}
