/** Each operation has one definition, from which its types, codecs, validation, access checks and admission derive. */
import type { Codec } from '../bytes/parts.ts';
import type { UserChange } from './shared/labels.ts';

interface Definition<R extends { readonly type: string }, A> {
  readonly type: R['type'];
  /** The operation's number on the wire and in the log. Codes are never reused. */
  readonly code: number;
  readonly request: Codec<R>;
  /** Refuses a request that is invalid or exceeds a limit. @throws {RequestError} VALIDATION, TOO_LARGE */
  readonly check?: (request: R) => void;
  readonly answer: Codec<A>;
}

/** The right that an operation requires of the caller's role. Each level includes those listed before it. */
export type AccessLevel = 'monitor' | 'read' | 'write' | 'admin';

/** The rules by which a node authorizes an operation. */
interface Protected<R> {
  readonly access: AccessLevel | ((request: R) => AccessLevel);
  /**
   * The keys that the operation reads, changes or counts. This decides how a token limited to a scope (a database and
   * key prefix) may use it:
   * - `named`: the keys from `idsOf`, which must be in the scope;
   * - `filter`: the keys that match the request's `filter`, which is narrowed to the scope;
   * - `user`: the sessions of the request's `user`, ignoring those outside the scope;
   * - `token`: the keys in the slow log, so the request's `token` filter is set to the caller's token;
   * - `all`: any key, so scoped tokens are refused;
   * - `none`: no keys, so the scope is irrelevant.
   */
  readonly keys: 'named' | 'filter' | 'user' | 'token' | 'all' | 'none';
  /** The sessions that the request names. Required with `named`, and also used to order writes to one session. */
  readonly idsOf?: (request: R) => readonly string[];
}

interface Versioned<R> {
  /** The first state machine version that supports the write. It is refused until every member runs that version. */
  readonly since: number;
  /** Overrides `since` where the version depends on the request's content. */
  readonly sinceOf?: (request: R) => number;
}

/**
 * What every write declares. Nodes use `usersOf` and `budget`, like `idsOf`, while they apply an entry, so changing them
 * for an existing write needs a new state machine version.
 */
interface Logged<R> {
  /** The users to whom the write may assign a session, or whose sessions it may revoke. */
  readonly usersOf: (request: R) => readonly UserChange[];
  /**
   * The work budget of a log entry that the write uses. Deletions have their own, so that other writes cannot starve a
   * logout. `exempt` writes are never deferred.
   */
  readonly budget: 'writes' | 'deletions' | 'exempt';
  /** Whether the write changes nothing but to end sessions. Overloaded queues refuse such writes last. */
  readonly isDeletion: boolean;
  /** Whether every node copies the named sessions to apply the write. Admission then charges for their stored size. */
  readonly rewrites: boolean;
}

/** For the cluster's own upkeep, which is never deferred, because a node has few such writes in flight. */
export const maintenance: Logged<unknown> = { usersOf: () => [], budget: 'exempt', isDeletion: false, rewrites: false };

/** For an operator's writes, which name no sessions. They are never deferred, because their work is bounded. */
export const administration = { ...maintenance, createdIdsOf: () => [], deletedIdsOf: () => [] };

/** A client's write. It goes through the log, and every node applies it atomically at the same index. */
export interface Write<R extends { readonly type: string }, A>
  extends Definition<R, A>,
    Protected<R>,
    Logged<R>,
    Versioned<R> {
  readonly kind: 'write';
  /** Those of `idsOf` that the write may create. A client keeps a late copy from undoing its deletions by user or filter. */
  readonly createdIdsOf: (request: R) => readonly string[];
  /** Those of `idsOf` that the write may delete or move away. A client first fences its abandoned writes to them. */
  readonly deletedIdsOf: (request: R) => readonly string[];
  /**
   * Whether a copy that arrives after its session was deleted can neither recreate it, nor change the data of a new
   * session with that ID. The deletion then leaves the write's request ID valid. Default false.
   */
  readonly isHarmlessLate?: boolean;
  /** Whether the write may add data. If so, it is refused while disks are nearly full. */
  readonly grows: boolean;
  /** The size of the response that the cluster caches for retries. Omitted if the response is always small. */
  readonly kept?: {
    readonly bytesOf: (response: A) => number;
    /** An upper bound; undefined if the request does not determine one. */
    readonly bytesMaxOf: (request: R) => number | undefined;
  };
}

/** An operation that is not itself written to the log, such as a read. It has no request ID, and is not deduplicated. */
export interface Query<R extends { readonly type: string }, A> extends Definition<R, A>, Protected<R> {
  readonly kind: 'query';
  /**
   * Whether the node waits to respond until it has applied every write acknowledged before the request. Ignored for
   * cluster management and Redis proxy queries.
   */
  readonly isLinearizable: (request: R) => boolean;
  /** Whether a node serves the query at any time, even while not ready or lacking a quorum. Default false. */
  readonly isAlwaysServed?: boolean;
  /** Whether a healthy node responds promptly, as for a simple lookup. Default false. */
  readonly isQuick?: boolean;
}

/** A write that only the cluster itself proposes. */
export interface SystemWrite<R extends { readonly type: string }, A> extends Definition<R, A>, Logged<R>, Versioned<R> {
  readonly kind: 'system write';
  /** Whether the write may add data, and so is refused while disks are nearly full. Default false. */
  readonly grows?: boolean;
  /** The sessions that the write may change. Default: any. */
  readonly changedIdsOf?: (request: R) => readonly string[];
}

export function write<R extends { readonly type: string }, A>(
  definition: Omit<Write<R, A>, 'kind'> & NamesItsKeys<'user' | 'all' | 'none'>,
): Write<R, A> {
  return { kind: 'write', ...definition };
}

type NamesItsKeys<Others> = { readonly keys: Others } | { readonly keys: 'named'; readonly idsOf: object };

export function query<R extends { readonly type: string }, A>(
  definition: Omit<Query<R, A>, 'kind'> & NamesItsKeys<'filter' | 'token' | 'all' | 'none'>,
): Query<R, A> {
  return { kind: 'query', ...definition };
}

export function systemWrite<R extends { readonly type: string }, A>(
  definition: Omit<SystemWrite<R, A>, 'kind'>,
): SystemWrite<R, A> {
  return { kind: 'system write', ...definition };
}

export type RequestOfDefinition<D> = D extends { readonly request: Codec<infer R> } ? R : never;
export type ResponseOfDefinition<D> = D extends { readonly answer: Codec<infer A> } ? A : never;
