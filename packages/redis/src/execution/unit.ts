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
  /** Requests `Outcome.reads`. `exclusive`: the write must not share a revision with another connection's write. */
  readonly tracking?: 'shared' | 'exclusive' | undefined;
  /**
   * In the first unit of a request: the size of effects and replies for which the request was admitted, or 0 if that is not
   * known yet. The leader may defer a much larger result. Without it, the leader logs a result of any size.
   */
  resultBytes?: number;
  /** In the first unit of a request: nothing is executed unless the script of every EVALSHA is in the receiver's cache. */
  omitsScripts?: boolean;
}

/** The keys that a unit has read, for client-side caching. */
export interface ReadSet {
  /** The keys of read-only commands, including those that a script called. */
  readonly ids: readonly string[];
  /** The revision of the state that the run executed on. */
  readonly revision: number;
  /** Whether the run changed the state. Its changes then have the next revision. */
  readonly isWritten?: boolean;
}

export interface Outcome {
  readonly reads?: ReadSet | undefined;
  readonly reply: Reply;
  /** To be delivered by the receiving node, after the commit. */
  readonly publications?: readonly Publication[] | undefined;
  /** The unit's share of its request's execution time on the leader, if that was slow. */
  readonly tookMs?: number | undefined;
}

/** Receives the outcomes of the first units of a run, at least one. The others have not been executed. */
export type OnOutcomes = (outcomes: readonly Outcome[]) => void;

/** A connection's history, which predicts the cost of its next run. */
export interface RunHistory {
  /** How long its last run took on the leader: 0 if it was not slow, undefined before the first script or slow run. */
  lastRunMs: number | undefined;
}

/** Consecutive units of one connection. */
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

/** The call of a unit that may bypass `executeRun`. */
export function plainCall(unit: Unit): Call | undefined {
  return unit.tracking === undefined ? soleCall(unit) : undefined;
}

/** Undefined for a transaction. */
export function soleCall({ calls, watched }: Unit): Call | undefined {
  return watched === undefined ? calls[0] : undefined;
}
