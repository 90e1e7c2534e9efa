import {
  type Answers,
  checkReached,
  cursorAfter,
  decodeStored,
  type EventCursor,
  type EventDetails,
  type EventFilter,
  type Failure,
  formatCursor,
  formatStart,
  invalid,
  isBefore,
  isRequestError,
  isRetryable,
  parseStart,
  type RequestOf,
  type SessionEvent,
  type SessionMetadata,
  startAtRevision,
  timeouts,
  unescapeReason,
  type WatchStart,
} from '@holdfast/protocol';
import { checkSignal, type RequestOptions } from '../options.ts';
import { withAnySignal } from '../runtime/any-signal.ts';
import { type ClientClock, systemClock } from '../runtime/environment.ts';
import { pause } from '../runtime/waits.ts';

const { watchWaitMs, watchRetryMs, retryMsMax } = timeouts.client;

/** Selects the events to watch and the starting point. An event must match all conditions. */
export interface WatchOptions extends EventFilter {
  /** Start with all events of this revision; several events can share one. Default: new events only. */
  readonly fromRevision?: number | undefined;
  /**
   * Resume from a cursor: the `next` of an event or the `position` of a watch. Resumption is exact, even within a
   * revision or with a different filter. Cannot be combined with `fromRevision`.
   */
  readonly from?: string | undefined;
  /** Aborts the watch; the iterator throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Timeout for starting the watch; at least 5 s with `from` or `fromRevision`. Default: the client's `timeoutMs`.
   * Once started, a watch reconnects indefinitely.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Called each time fetching events fails with a retryable error. The watch resumes automatically without skipping
   * events.
   */
  readonly onInterruption?: ((failure: Failure) => void) | undefined;
}

/** A change to a session. */
export interface WatchEvent<T> {
  readonly type: SessionEvent['type'];
  readonly id: string;
  /** Revision of the change. All events of one transaction, or one batch of expiries or deletions, share it. */
  readonly revision: number;
  /**
   * Cursor for resuming after this event with `watch({ from: next })`. Its format is `REVISION.ORDER`, where ORDER is a
   * position within the revision. Cursors are the same on every node and increase by revision, then by order.
   */
  readonly next: string;
  /** Milliseconds since 1970 by the cluster's clock. */
  readonly timeMs: number;
  /** Metadata after the change, or before it for a deletion or expiry. */
  readonly metadata: SessionMetadata;
  /** The session's final data. Set only for deletions and expiries. */
  readonly data?: T;
  /**
   * Why the session ended, as in the history of ended sessions, or `renamed` on both events of a change of ID. Null for
   * other events. Later releases may add causes.
   */
  readonly cause?: EventDetails['cause'] | null;
  /** The name of the token that ended or renamed the session, if it is known. */
  readonly by?: string | null;
  /** The text that the holder of that token gave, which nothing verifies. */
  readonly reason?: string | null;
}

/** The public interface of `Watch`, compatible across installed copies of this package. */
export interface WatchApi<T> extends AsyncIterableIterator<WatchEvent<T>>, AsyncDisposable {
  begin(): Promise<number>;
  readonly position: string | undefined;
}

export interface WatchPorts {
  readonly ask: (query: RequestOf<'watch'>, options: RequestOptions) => Promise<Answers['watch']>;
  readonly timeoutMs: number;
  /** Aborts when the client closes. */
  readonly closing: AbortSignal;
  readonly clock?: ClientClock;
}

/**
 * Delivers events in order, without gaps or duplicates, and fails over between nodes.
 *
 * Events are fetched on demand, so a slow consumer does not block the cluster. If it falls behind the retained
 * history, iteration fails with COMPACTED, which gives the oldest available revision. No request is sent before
 * `begin` or the first `next`.
 */
export class Watch<T> implements WatchApi<T> {
  readonly #ports: WatchPorts;
  readonly #options: WatchOptions;
  readonly #ended = new AbortController();
  /** Each of these ends the watch. */
  readonly #signals: readonly AbortSignal[];
  readonly #events: AsyncGenerator<WatchEvent<T>, undefined>;
  #cursor: EventCursor | undefined;
  #start: WatchStart | undefined;
  #begun: Promise<number> | undefined;

  /** @throws {RequestError} VALIDATION if `signal` is not an AbortSignal */
  constructor(ports: WatchPorts, options: WatchOptions) {
    this.#ports = ports;
    this.#options = options;
    const { signal } = options;
    checkSignal(signal);
    this.#signals = [...(signal === undefined ? [] : [signal]), ports.closing, this.#ended.signal];
    this.#events = this.#run();
  }

  /**
   * Starts the watch. Every matching write sent after this resolves is delivered.
   * @returns the revision from which events are delivered
   * @throws {RequestError} on a timeout or invalid options
   */
  begin(): Promise<number> {
    this.#begun ??= this.#begin();
    return this.#begun;
  }

  /**
   * Cursor for resuming after the events consumed so far; undefined until the watch has started. It also advances past
   * events that do not match the filter, so it can remain valid after the `next` of the last event has been compacted.
   */
  get position(): string | undefined {
    if (this.#cursor === undefined) return undefined;
    const start = this.#start;
    return start === undefined || isBefore(start.cursor, this.#cursor)
      ? formatCursor(this.#cursor)
      : formatStart(start);
  }

  next(): Promise<IteratorResult<WatchEvent<T>, undefined>> {
    return this.#events.next();
  }

  /** Ends the watch and completes any pending iteration. */
  async return(): Promise<IteratorResult<WatchEvent<T>, undefined>> {
    this.#ended.abort();
    return this.#events.return(undefined);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async #begin(): Promise<number> {
    const { timeoutMs = this.#ports.timeoutMs } = this.#options;
    this.#start = startOf(this.#options);
    const cursor = this.#start?.cursor ?? (await this.#poll(null, timeoutMs)).next;
    this.#cursor = cursor;
    return cursor.revision;
  }

  async *#run(): AsyncGenerator<WatchEvent<T>, undefined> {
    try {
      await this.begin();
      const given = this.#start;
      if (given?.mayBeAhead === false) checkReached(given.cursor, (await this.#page(null, false)).next);
      // Retry indefinitely only once a node has responded. None has been asked yet if the start may be ahead.
      let hasResponded = given?.mayBeAhead !== true;
      for (;;) {
        const page = await this.#page(this.#cursor ?? null, hasResponded);
        hasResponded = true;
        for (const event of page.events) {
          this.#cursor = cursorAfter(event);
          yield toEvent<T>(event);
        }
        this.#cursor = page.next;
      }
    } catch (error) {
      if (this.#ended.signal.aborted) return undefined;
      throw error;
    }
  }

  /** Fetches the page at a cursor. With `isPersistent`, retryable failures are retried indefinitely. */
  async #page(cursor: EventCursor | null, isPersistent: boolean): Promise<Answers['watch']> {
    const { clock = systemClock } = this.#ports;
    const startMs = isPersistent ? 0 : (this.#options.timeoutMs ?? this.#ports.timeoutMs);
    for (let attempt = 0; ; attempt += 1) {
      try {
        // The node holds the request while there are no events, so a short timeout would fail a healthy watch.
        return await this.#poll(cursor, Math.max(startMs, timeouts.requestMs));
      } catch (error) {
        for (const signal of this.#signals) if (signal.aborted) throw signal.reason;
        if (!isPersistent || !isRequestError(error) || !isRetryable(error.failure)) throw error;
        this.#options.onInterruption?.(error.failure);
        const delayMs = Math.min(retryMsMax, watchRetryMs * 2 ** attempt);
        await withAnySignal(this.#signals, (signal) => pause(clock, delayMs, signal));
      }
    }
  }

  #poll(from: EventCursor | null, timeoutMs: number): Promise<Answers['watch']> {
    const { id, prefix, user, touches } = this.#options;
    const filter = {
      ...(id !== undefined && { id }),
      ...(prefix !== undefined && { prefix }),
      ...(user !== undefined && { user }),
      ...(touches !== undefined && { touches }),
    };
    const query = { type: 'watch', from, filter, waitMs: watchWaitMs } as const;
    return withAnySignal(this.#signals, (signal) => this.#ports.ask(query, { timeoutMs, signal }));
  }
}

/** @throws {RequestError} VALIDATION */
function startOf({ from, fromRevision }: WatchOptions): WatchStart | undefined {
  if (from === undefined) return fromRevision === undefined ? undefined : startAtRevision(fromRevision);
  if (fromRevision === undefined) return parseStart(from);
  const problem = 'fromRevision and from are mutually exclusive';
  throw invalid(problem, 'specify only one of them');
}

function toEvent<T>({ data, details, ...change }: SessionEvent): WatchEvent<T> {
  const { type, id, revision, timeMs, metadata } = change;
  const { cause = null, by = null } = details ?? {};
  const reason = unescapeReason(details?.reason ?? null);
  const event = { type, id, revision, next: formatCursor(cursorAfter(change)), timeMs, metadata, cause, by, reason };
  return data === null ? event : { ...event, data: decodeStored(data) as T };
}
