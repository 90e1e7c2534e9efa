import type { Requester } from '@holdfast/frontend';
import type { Call } from '../commands/call.ts';
import type { Publication } from '../messages/channels.ts';
import type { Reply } from '../protocol/reply.ts';
import type { ProtocolVersion } from '../protocol/reply-writer.ts';
import type { WatchedKey } from './keyspace.ts';

/** The unit of atomic execution: a command, a script or a transaction. */
export interface Unit {
  readonly calls: readonly Call[];
  /** Undefined unless it is a transaction. */
  readonly watched: readonly WatchedKey[] | undefined;
  readonly version: ProtocolVersion;
  /**
   * Set for CLIENT TRACKING, to get `Outcome.reads`. An `exclusive` write is not merged with other connections' writes,
   * so that NOLOOP can recognize the client's own changes by their revision.
   */
  readonly tracking?: 'shared' | 'exclusive' | undefined;
  /** Set for CLIENT NO-TOUCH: only TOUCH counts as an access of a key. */
  readonly isNoTouch?: boolean | undefined;
  /**
   * Set in a request's first unit: the expected size of its effects and replies, or 0 if unknown. If the result is much
   * larger, the leader may discard it and make the request queue again. If unset, the leader skips this check.
   */
  resultBytes?: number;
  /** Set in a request's first unit if scripts are sent as SHA-1s. A receiver that lacks one of them executes nothing. */
  omitsScripts?: boolean;
}

/** The keys that a command or transaction has read, for client-side caching. */
export interface ReadSet {
  /** The keys of read-only commands, including those that a script called. */
  readonly ids: readonly string[];
  /** The revision of the state that was read. */
  readonly revision: number;
  /** Whether the request changed the state. Its changes then have the next revision. */
  readonly isWritten?: boolean;
}

export interface Outcome {
  readonly reads?: ReadSet | undefined;
  readonly reply: Reply;
  /** Pub/sub messages, which the client's node or proxy delivers after the commit. */
  readonly publications?: readonly Publication[] | undefined;
  /** The request's execution time on the leader, divided by its number of outcomes. Reported only if it was slow. */
  readonly tookMs?: number | undefined;
}

/** Receives the outcomes of a batch's first commands, at least one. The others have not been executed. */
export type OnOutcomes = (outcomes: readonly Outcome[]) => void;

/** A connection's history, which predicts the execution time of its next batch of commands. */
export interface RunHistory {
  /** How long the last batch took on the leader: 0 if it was not slow, undefined before the first script or slow batch. */
  lastRunMs: number | undefined;
}

/** A batch of consecutive commands and transactions from one connection. */
export interface Run {
  readonly requester: Requester;
  readonly units: readonly Unit[];
  readonly sizeBytes: number;
  readonly done: OnOutcomes;
  readonly history?: RunHistory | undefined;
}

export function isRead({ calls }: Unit): boolean {
  return areReads(calls);
}

export function areReads(calls: Unit['calls']): boolean {
  return calls.every((call) => call.isRead);
}

/** The command, if it may take a fast path such as that of GET: it is neither in a transaction nor under CLIENT TRACKING. */
export function plainCall(unit: Unit): Call | undefined {
  return unit.tracking === undefined ? soleCall(unit) : undefined;
}

/** Undefined for a transaction. */
export function soleCall({ calls, watched }: Unit): Call | undefined {
  return watched === undefined ? calls[0] : undefined;
}
