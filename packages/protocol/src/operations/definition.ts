/** What there is to know of an operation. Each has one definition; all lists, codecs, checks and gates follow from them. */
import type { Codec } from '../bytes/parts.ts';

interface Definition<R extends { readonly type: string }, A> {
  readonly type: R['type'];
  /** Its number on the wire and in the log; never given a second meaning. */
  readonly code: number;
  readonly request: Codec<R>;
  /** Refuses what is over a limit or makes no sense. @throws {RequestError} VALIDATION, TOO_LARGE */
  readonly check?: (request: R) => void;
  readonly answer: Codec<A>;
}

/** A right that a caller's role must include. Each includes those before it. */
export type AccessLevel = 'monitor' | 'read' | 'write' | 'admin';

/** What the request service authorizes an operation by. */
interface Protected<R> {
  readonly access: AccessLevel | ((request: R) => AccessLevel);
  /**
   * The keys that it reads, changes or counts, which decides what a scoped token may do:
   * - `named`: those of `idsOf`, which must be in the scope;
   * - `filter`: those that match its `filter`, which is narrowed to the scope;
   * - `user`: those of its `user`, of which only the ones in the scope count;
   * - `token`: it reports on the requests of its `token`, which is set to the caller's own;
   * - `all`: any, so it is refused;
   * - `none`.
   */
  readonly keys: 'named' | 'filter' | 'user' | 'token' | 'all' | 'none';
  /** The sessions that it names, also for callers that keep writes on one session in order. Required with `named`. */
  readonly idsOf?: (request: R) => readonly string[];
}

/** What clients can write. It goes through the log, and every node applies it at the same place, wholly or not at all. */
export interface Write<R extends { readonly type: string }, A> extends Definition<R, A>, Protected<R> {
  readonly kind: 'write';
  /** The first version of the state machine that knows it: refused until every member runs that. */
  readonly since: number;
  /** The same of one request, where that depends on what is in it. */
  readonly sinceOf?: (request: R) => number;
  /** Whether there may be more data afterwards: then it is refused while disks are nearly full. */
  readonly grows: boolean;
  /** What its answer takes that the cluster keeps for a retry. Default: little, by the limits of its parts. */
  readonly kept?: {
    readonly bytesOf: (answer: A) => number;
    /** At most; undefined where only the answer tells. */
    readonly bytesMaxOf: (request: R) => number | undefined;
  };
}

/** What goes round the log. */
export interface Query<R extends { readonly type: string }, A> extends Definition<R, A>, Protected<R> {
  readonly kind: 'query';
  /**
   * Whether the answer must include every write that was acknowledged before it was asked for. If not, the asked node tells
   * what it sees.
   */
  readonly isLinearizable: (request: R) => boolean;
  /** Whether a node answers it at any time, also while it has no state or no majority. Default false. */
  readonly isAlwaysAnswered?: boolean;
  /** Whether its answer takes a look-up, no scan and no other node's work. Default false. */
  readonly isQuick?: boolean;
}

/** What only the cluster itself writes. */
export interface SystemWrite<R extends { readonly type: string }, A> extends Definition<R, A> {
  readonly kind: 'system write';
  readonly since: number;
  /** As for a client's write. Default false. */
  readonly grows?: boolean;
  /** See `changedIdsOf`. Default: it may change anything. */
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

/** What an operation is asked with. */
export type RequestOfDefinition<D> = D extends { readonly request: Codec<infer R> } ? R : never;
/** What it answers. */
export type AnswerOfDefinition<D> = D extends { readonly answer: Codec<infer A> } ? A : never;
