import {
  type Answers,
  type CheckReport,
  type ClusterStatus,
  checkCommand,
  checkEncoded,
  decodeAnswer,
  decodeStored,
  encodeValue,
  type FieldChanges,
  incrementCommand,
  type ListFilter,
  type ListItem,
  type Operation,
  patchCommand,
  type Request,
  type SaveAnswer,
  type Session,
  type SessionMetadata,
  saveCommand,
  storeCommand,
  type Transaction,
  type TxnAnswer,
  txnCommand,
} from '@holdfast/protocol';
import { monotonicMs } from '@holdfast/transport/timers';
import type {
  IncrementOptions,
  ListOptions,
  LoadedSession,
  ReadOptions,
  SaveOptions,
  StoreOptions,
  TouchOptions,
} from './call-options.ts';
import { type DeleteManyOptions, deleteByUser, deleteIds, deleteMatching } from './delete-many.ts';
import { type ListAllOptions, listPages } from './list-all.ts';
import type { ReadAnswer } from './open-request.ts';
import type { RequestOptions } from './options.ts';
import { Watch, type WatchOptions, type WatchPorts } from './watch.ts';

/** The operations as methods. A subclass delivers the requests: over the network, or to a node's own request service. */
export abstract class Operations {
  readonly #timeoutMs: number;
  readonly #closing: AbortSignal;

  /** @param closing ends all watches */
  constructor(timeoutMs: number, closing: AbortSignal) {
    this.#timeoutMs = timeoutMs;
    this.#closing = closing;
  }

  /** Resolves to what `read` makes of the encoded answer; with `absentAsUndefined`, to undefined for NOT_FOUND. */
  protected abstract submit(
    request: Request,
    options: RequestOptions,
    read: ReadAnswer,
    absentAsUndefined: boolean,
  ): Promise<unknown>;

  /** Creates or replaces a session. */
  store(id: string, data: unknown, options: StoreOptions = {}): Promise<SessionMetadata> {
    return attempt(() => this.execute(storeCommand(id, encodeValue(data), options), options));
  }

  /** Like `store`, with data that is one msgpack value already (`encodeValue`). The bytes must not change afterwards. */
  storeRaw(id: string, data: Uint8Array, options: StoreOptions = {}): Promise<SessionMetadata> {
    return attempt(() => {
      const command = storeCommand(id, data, options);
      checkCommand(command);
      checkEncoded(data);
      return this.execute(command, options);
    });
  }

  /** Reads a session with every write that was acknowledged before; undefined when there is none. Counts the access. */
  get<T = unknown>(id: string, options: ReadOptions = {}): Promise<LoadedSession<T> | undefined> {
    const query = { type: 'get', id, stale: options.stale ?? false } as const;
    return this.submit(query, options, readLoaded, true) as Promise<LoadedSession<T> | undefined>;
  }

  /** Like `get`, with the data as it is stored. */
  getRaw(id: string, options: ReadOptions = {}): Promise<Session | undefined> {
    const query = { type: 'get', id, stale: options.stale ?? false } as const;
    return this.submit(query, options, decodeAnswer, true) as Promise<Session | undefined>;
  }

  /** What is known of a session, without counting an access. */
  meta(id: string, options: ReadOptions = {}): Promise<SessionMetadata | undefined> {
    const query = { type: 'meta', id, stale: options.stale ?? false } as const;
    return this.submit(query, options, decodeAnswer, true) as Promise<SessionMetadata | undefined>;
  }

  /** Moves the last access and the sliding expiry; with `ttlMs` sets a new time to live. Undefined when there is none. */
  touch(id: string, options: TouchOptions = {}): Promise<SessionMetadata | undefined> {
    const { skipBelow = 0, requestId, ttlMs = null } = options;
    if (skipBelow !== 0 && requestId === undefined) return this.#touchIfDue(id, ttlMs, skipBelow, options);
    return this.submit({ type: 'touch', id, ttlMs }, options, decodeAnswer, true) as Promise<
      SessionMetadata | undefined
    >;
  }

  async #touchIfDue(
    id: string,
    ttlMs: number | null,
    skipBelow: number,
    options: TouchOptions,
  ): Promise<SessionMetadata | undefined> {
    const untilMs = monotonicMs() + (options.timeoutMs ?? this.#timeoutMs);
    const query = { type: 'touch-due', id, ttlMs, skipBelow } as const;
    const answer = (await this.submit(query, options, decodeAnswer, true)) as Answers['touch-due'] | undefined;
    if (answer?.isDue !== true) return answer?.metadata;
    return this.touch(id, { ...options, skipBelow: 0, timeoutMs: Math.max(1, untilMs - monotonicMs()) });
  }

  /** Takes the sliding time to live of a session away; its lifetime stays. Undefined when there is none. */
  persist(id: string, options: RequestOptions = {}): Promise<SessionMetadata | undefined> {
    return this.submit({ type: 'persist', id }, options, decodeAnswer, true) as Promise<SessionMetadata | undefined>;
  }

  /** Sets and removes top-level fields of a session, whose data must be an object. Undefined when there is none. */
  patch(
    id: string,
    changes: FieldChanges,
    options: RequestOptions & { ifRevision?: number } = {},
  ): Promise<SessionMetadata | undefined> {
    const run = () => this.submit(patchCommand(id, changes, options.ifRevision), options, decodeAnswer, true);
    return attempt(run) as Promise<SessionMetadata | undefined>;
  }

  /**
   * Saves what changed since the session was read at `baseRevision`. Others' changes of other fields stay. Resolves to
   * metadata null, and nothing is written, when the session was deleted meanwhile or is a later one of the same id.
   * @throws {RequestError} CONFLICT for a field that others changed too, with `conflict: 'reject'`
   */
  save(id: string, baseRevision: number, changes: FieldChanges, options: SaveOptions = {}): Promise<SaveAnswer> {
    return attempt(() => this.execute(saveCommand(id, baseRevision, changes, options), options));
  }

  /** Adds to a number in a top-level field; an absent field counts as 0. Undefined when there is no session. */
  increment(id: string, field: string, options: IncrementOptions = {}): Promise<Answers['increment'] | undefined> {
    const command = incrementCommand(id, field, options);
    return this.submit(command, options, decodeAnswer, true) as Promise<Answers['increment'] | undefined>;
  }

  /** Gives a session a new id; the old one is gone. Undefined when there is none, CONFLICT when the new id is in use. */
  regenerate(id: string, newId: string, options: RequestOptions = {}): Promise<SessionMetadata | undefined> {
    const command = { type: 'regenerate', id, newId } as const;
    return this.submit(command, options, decodeAnswer, true) as Promise<SessionMetadata | undefined>;
  }

  /** Reads and deletes a session: of several who ask, one gets it. Undefined when there is none. */
  take<T = unknown>(id: string, options: RequestOptions = {}): Promise<LoadedSession<T> | undefined> {
    const command = { type: 'take', id } as const;
    return this.submit(command, options, readLoaded, true) as Promise<LoadedSession<T> | undefined>;
  }

  /**
   * Deletes at most 1,000 sessions; those that are not there are no error. Resolves to how many were. It is one step, unless
   * they have more than 4 MiB of data: then some may be gone when it fails. `timeoutMs` is for each step.
   * @param options.requestId that of an earlier call's step, which counts what it deleted then
   */
  delete(ids: string | readonly string[], options: RequestOptions = {}): Promise<number> {
    return deleteIds(this, typeof ids === 'string' ? [ids] : ids, options);
  }

  /**
   * Deletes every session of a user: all at once, unless there are more than 1,000 or 4 MiB. Resolves to how many were there.
   * `timeoutMs` is for each step.
   */
  deleteByUser(user: string, options: DeleteManyOptions = {}): Promise<number> {
    return deleteByUser(this, user, options);
  }

  /** Deletes every session that matches, at most 1,000 at a time, each as it was seen. `timeoutMs` is for each step. */
  deleteMatching(filter: ListFilter, options: DeleteManyOptions = {}): Promise<number> {
    return deleteMatching(this, filter, options);
  }

  /** Does all of one branch, depending on the guards, or fails and does nothing. At most 128 operations. */
  txn(transaction: Transaction, options: RequestOptions = {}): Promise<TxnAnswer> {
    return attempt(() => this.execute(txnCommand(transaction), options));
  }

  /** One page of the sessions that match, in no particular order; go on with its cursor until that is null. */
  list(filter: ListFilter = {}, options: ListOptions = {}): Promise<Answers['list']> {
    const { limit = 50, cursor = null, withData = false } = options;
    return this.execute({ type: 'list', filter, limit, cursor, withData }, options);
  }

  /** Every session that matches, in no particular order; those made or deleted meanwhile may be told or not. */
  async *listAll(filter: ListFilter = {}, options: ListAllOptions = {}): AsyncGenerator<ListItem, undefined> {
    for await (const items of listPages(this, filter, options, false)) yield* items;
  }

  /** Like `listAll`, with the data of each session. Unlike `get` it counts no access. */
  async *loadAll<T = unknown>(
    filter: ListFilter = {},
    options: ListAllOptions = {},
  ): AsyncGenerator<LoadedSession<T>, undefined> {
    for await (const items of listPages(this, filter, options, true)) {
      for (const { id, data, metadata } of items) {
        if (data !== null) yield { id, data: decodeStored(data) as T, metadata };
      }
    }
  }

  /** Tells what happens to sessions, from now on or from a revision on: see `Watch`. */
  watch<T = unknown>(options: WatchOptions = {}): Watch<T> {
    const ask: WatchPorts['ask'] = (query, each) => this.execute<'watch'>(query, each);
    return new Watch({ ask, timeoutMs: this.#timeoutMs, closing: this.#closing }, options);
  }

  async count(filter: ListFilter = {}, options: RequestOptions = {}): Promise<number> {
    return (await this.execute({ type: 'count', filter }, options)).count;
  }

  stats(options: RequestOptions = {}): Promise<Answers['stats']> {
    return this.execute({ type: 'stats' }, options);
  }

  /** Removes every session that has expired by now. */
  cleanup(options: RequestOptions = {}): Promise<Answers['cleanup']> {
    return this.execute({ type: 'cleanup' }, options);
  }

  status(options: RequestOptions = {}): Promise<ClusterStatus> {
    return this.execute({ type: 'status' }, options);
  }

  async members(options: RequestOptions = {}): Promise<Answers['members']['items']> {
    return (await this.execute({ type: 'members' }, options)).items;
  }

  /** Compares the content of all nodes at one point of the log. */
  check(options: RequestOptions = {}): Promise<CheckReport> {
    return this.execute({ type: 'check' }, options);
  }

  /** A session's data as `storeRaw` takes it. */
  encodeValue(value: unknown): Uint8Array {
    return encodeValue(value);
  }

  /** A session's data as `get` answers it, from what `getRaw` does. */
  decodeValue(data: Uint8Array): unknown {
    return decodeStored(data);
  }

  /**
   * Any request, in the form of the protocol.
   * @throws {RequestError} NOT_FOUND too, unlike the methods above
   */
  execute<O extends Operation>(
    request: Extract<Request, { type: O }>,
    options: RequestOptions = {},
  ): Promise<Answers[O]> {
    return this.submit(request, options, decodeAnswer, false) as Promise<Answers[O]>;
  }
}

function readLoaded(operation: Operation, body: Uint8Array): LoadedSession<unknown> {
  const session = decodeAnswer(operation, body) as Session;
  return { id: session.id, data: decodeStored(session.data), metadata: session.metadata };
}

/** Turns an error thrown while a request is made into one of its promise. */
function attempt<T>(run: () => Promise<T>): Promise<T> {
  try {
    return run();
  } catch (error) {
    return Promise.reject(error);
  }
}
