/**
 * What an import writes into the cluster. One rule: a session that is not exactly as an import has written it belongs to
 * whoever has changed it, and is left alone.
 */
import { isRequestError, limits, type Session, type SessionMetadata, storeCommand } from '@holdfast/protocol';
import { type ImportClient, patience } from './import-client.ts';
import { digestOf, type Mark, markOf, tagOf } from './mark.ts';
import type { SourceKey } from './source-keys.ts';

export type Outcome = 'created' | 'updated' | 'deleted' | 'unchanged' | 'kept';

/**
 * Sessions end so much later or earlier than their mark says because of clocks and the way of the write. Whoever extends a
 * session moves its end by more, or by nothing that matters.
 */
const toleranceMs = 10_000;
/** Somebody else writes the same session again and again. */
const attemptsMax = 10;

export interface SourceClock {
  readonly nowMs: number;
  /** Without exact times of expiry, the same one is told a little different each time. */
  readonly isExact: boolean;
}

export class ImportedSessions {
  readonly #client: ImportClient;
  readonly #clock: SourceClock;
  /** Nothing was imported yet, so that most sessions will not be there: it pays to write before one looks. */
  isFirst: boolean;

  constructor(client: ImportClient, clock: SourceClock, isFirst: boolean) {
    this.#client = client;
    this.#clock = clock;
    this.isFirst = isFirst;
  }

  /** Makes the session what the key is. @throws {RequestError} */
  async put(id: string, { data, expiresAt }: Pick<SourceKey, 'data' | 'expiresAt'>): Promise<Outcome> {
    const ttlMs = expiresAt === null ? null : Math.min(expiresAt - this.#clock.nowMs, limits.ttlMsMax);
    // It may end between the two questions.
    if (data === undefined || (ttlMs !== null && ttlMs < 1)) return this.#remove(id);
    const mark = { expiresAt, digest: digestOf(data) };
    let seen = this.isFirst ? undefined : await this.#find(id);
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      if (seen !== undefined) {
        const before = markOf(seen);
        if (before === undefined) return 'kept';
        if (this.#isSame(before, mark)) return 'unchanged';
        const session = await this.#read(id);
        if (session !== undefined && !this.#isAsWritten(session)) return 'kept';
        seen = session?.metadata;
      }
      const condition = seen === undefined ? { ifAbsent: true } : { ifRevision: seen.revision };
      const times = ttlMs === null ? {} : { ttlMs: Math.ceil(ttlMs) };
      try {
        const command = storeCommand(id, data, { ...times, ...condition, tags: [tagOf(mark)] });
        await this.#client.execute<'store'>(command, patience);
        return seen === undefined ? 'created' : 'updated';
      } catch (error) {
        if (!isRequestError(error) || error.code !== 'CONFLICT') throw error;
        seen = (await this.#read(id))?.metadata;
      }
    }
    return 'kept';
  }

  async #remove(id: string): Promise<Outcome> {
    const session = await this.#read(id);
    if (session === undefined) return 'unchanged';
    if (!this.#isAsWritten(session)) return 'kept';
    const sessions = [{ id, revision: session.metadata.revision }];
    const { deleted } = await this.#client.execute<'delete-unchanged'>(
      { type: 'delete-unchanged', sessions },
      patience,
    );
    return deleted === 1 ? 'deleted' : 'kept';
  }

  /** As the node has it that answers: that costs the cluster nothing, and the conditions of writes find out the rest. */
  #find(id: string): Promise<SessionMetadata | undefined> {
    return unlessAbsent(this.#client.execute<'meta'>({ type: 'meta', id, stale: true }, patience));
  }

  #read(id: string): Promise<Session | undefined> {
    return unlessAbsent(this.#client.execute<'get'>({ type: 'get', id, stale: false }, patience));
  }

  #isSame(left: Mark, right: Mark): boolean {
    if (left.digest !== right.digest) return false;
    if (left.expiresAt === null || right.expiresAt === null) return left.expiresAt === right.expiresAt;
    return Math.abs(left.expiresAt - right.expiresAt) < (this.#clock.isExact ? 1 : 1_000);
  }

  /** Commands that change a part of a session keep its tags: the data themselves must be looked at. */
  #isAsWritten({ data, metadata }: Session): boolean {
    const mark = markOf(metadata);
    const aheadMs = this.#clock.nowMs - (this.#client.clusterNowMs() ?? Date.now());
    return mark !== undefined && isExpiryAsWritten(metadata, mark, aheadMs) && digestOf(data) === mark.digest;
  }
}

async function unlessAbsent<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (isRequestError(error) && error.code === 'NOT_FOUND') return undefined;
    throw error;
  }
}

/** @param aheadMs by how much the clock of the Redis is ahead of the cluster's */
export function isExpiryAsWritten({ expiresAt }: SessionMetadata, mark: Mark, aheadMs: number): boolean {
  if (expiresAt === null || mark.expiresAt === null) return expiresAt === mark.expiresAt;
  // Times beyond the limit are cut.
  if (mark.expiresAt - aheadMs - expiresAt > limits.ttlMsMax) return true;
  return Math.abs(mark.expiresAt - aheadMs - expiresAt) <= toleranceMs;
}
