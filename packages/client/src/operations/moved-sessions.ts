/**
 * Finds the sessions that get a new ID while a deletion reads its list. Each page of a list shows another moment, so a
 * session that moves behind the cursor is on none of them.
 */
import {
  type EventCursor,
  type EventFilter,
  type EventPage,
  isBefore,
  type ListFilter,
  type RequestOf,
  type SessionEvent,
} from '@holdfast/protocol';

/** How long to wait for a moving session's next move. */
const MOVE_WAIT_MS = 50;

export interface Revision {
  readonly id: string;
  readonly revision: number;
}

type Watch = (query: RequestOf<'watch'>) => Promise<EventPage>;

/**
 * Follows the sessions that existed when it began, and ignores newer ones, so that a deletion ends while logins
 * continue. A move is a deletion and a write with the same revision.
 */
export class MovedSessions {
  readonly #watch: Watch;
  readonly #filter: ListFilter;
  readonly #except: ((id: string) => boolean) | undefined;
  #cursor: EventCursor;
  /** The events of a revision that has been read only in part. */
  #unfinished: SessionEvent[] = [];
  /** The IDs of the matching sessions that were created after the start. */
  readonly #newer = new Set<string>();
  /** The revisions of the matching older sessions that have moved, by their new IDs. */
  readonly #moved = new Map<string, number>();

  private constructor(
    watch: Watch,
    filter: ListFilter,
    except: ((id: string) => boolean) | undefined,
    from: EventCursor,
  ) {
    this.#watch = watch;
    this.#filter = filter;
    this.#except = except;
    this.#cursor = from;
  }

  static async begin(watch: Watch, filter: ListFilter, except?: (id: string) => boolean): Promise<MovedSessions> {
    return new MovedSessions(watch, filter, except, await currentCursor(watch));
  }

  get isEmpty(): boolean {
    return this.#moved.size === 0;
  }

  /**
   * Reads all events from before the call.
   * @throws {RequestError} COMPACTED if the node no longer has them
   */
  async catchUp(): Promise<void> {
    const end = await currentCursor(this.#watch);
    while (isBefore(this.#cursor, end)) await this.#read(0);
  }

  /** Waits briefly for further events. */
  awaitMove(): Promise<void> {
    return this.#read(MOVE_WAIT_MS);
  }

  /** Returns the moved sessions and forgets them. One that has moved again comes back with its next event. */
  take(): Revision[] {
    const sessions = [...this.#moved].map(([id, revision]) => ({ id, revision }));
    this.#moved.clear();
    return sessions;
  }

  async #read(waitMs: number): Promise<void> {
    const { prefix, user } = this.#filter;
    const filter: EventFilter = { ...(prefix && { prefix }), ...(user !== undefined && { user }) };
    const { events, next } = await this.#watch({ type: 'watch', from: this.#cursor, filter, waitMs });
    for (const event of events) {
      this.#finishBefore(event.revision);
      this.#unfinished.push(event);
    }
    this.#finishBefore(next.revision);
    this.#cursor = next;
  }

  #finishBefore(revision: number): void {
    const events = this.#unfinished;
    if (events[0] === undefined || events[0].revision >= revision) return;
    this.#unfinished = [];
    const isMove = events.some(
      (event) => event.type === 'delete' && !this.#newer.has(event.id) && this.#matches(event),
    );
    for (const event of events) {
      const { type, id, metadata } = event;
      if (type === 'delete' || type === 'expire' || !this.#matches(event)) {
        this.#moved.delete(id);
        this.#newer.delete(id);
      } else if (isMove || this.#moved.has(id)) {
        this.#moved.set(id, metadata.revision);
        this.#newer.delete(id);
      } else if (type === 'create') this.#newer.add(id);
    }
  }

  /** The node has already compared the prefix and the user. */
  #matches({ id, metadata }: SessionEvent): boolean {
    const filter = this.#filter;
    return (
      (filter.tag === undefined || metadata.tags.includes(filter.tag)) &&
      metadata.sizeBytes >= (filter.sizeBytesMin ?? 0) &&
      metadata.sizeBytes <= (filter.sizeBytesMax ?? Number.POSITIVE_INFINITY) &&
      isBetween(metadata.createdAt, filter.createdAfter, filter.createdBefore) &&
      isBetween(metadata.lastAccessedAt, filter.accessedAfter, filter.accessedBefore) &&
      isBetween(metadata.expiresAt ?? Number.POSITIVE_INFINITY, filter.expiresAfter, filter.expiresBefore) &&
      !this.#except?.(id)
    );
  }
}

async function currentCursor(watch: Watch): Promise<EventCursor> {
  return (await watch({ type: 'watch', from: null, filter: {}, waitMs: 0 })).next;
}

function isBetween(value: number, after: number | undefined, before: number | undefined): boolean {
  return (after === undefined || value > after) && (before === undefined || value < before);
}
