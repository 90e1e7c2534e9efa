import type { LogIndex, Message, NodeId, ReadState, SavedRawNode } from '@holdfast/raft';
import { grow, type LogPrefix, upTo } from './log-prefix.ts';
import type { NetworkMessage } from './network-message.ts';
import type { StableLog } from './stable-log.ts';

/** The immutable state of one node: its Raft core, disk and pending storage work. */
export interface LocalState {
  /** Its number among all local states of the exploration. */
  readonly id: number;
  readonly node: NodeId;
  readonly saved: SavedRawNode;
  readonly disk: StableLog;
  /** Pending disk writes, oldest first. */
  readonly writes: readonly Message[];
  /** Batches of committed entries that wait to be applied. */
  readonly applies: readonly Message[];
  /** The log as the Raft core sees it. `durable` is the log on disk. */
  readonly log: LogPrefix;
  readonly durable: LogPrefix;
  readonly applied: LogPrefix;
  /** Memoized transitions from this state, by event. */
  readonly steps: Map<string, LocalStep>;
}

/** The effect of an event on its node. */
export interface LocalStep {
  readonly after: LocalState;
  readonly sent: readonly NetworkMessage[];
  readonly reads: readonly ReadState[];
  /** The single-node invariant that the step violated, if any. */
  readonly problem: string | undefined;
}

export function isLeader({ saved }: LocalState): boolean {
  return saved.core.state === 'StateLeader';
}

export function termOf({ saved }: LocalState): number {
  return saved.core.term;
}

export function commitOf({ saved }: LocalState): LogIndex {
  return saved.core.log.committed;
}

/** The log as the Raft core sees it: unstable entries override those on disk. */
export function logOf({ core }: SavedRawNode, empty: LogPrefix, disk: StableLog): LogPrefix {
  const durable = grow(empty, disk.held);
  const { entries, offset } = core.log.unstable;
  if (entries.length === 0) return durable;
  const below = upTo(durable, offset - 1);
  if (below === undefined) throw new Error(`unstable entries begin at ${offset}, the disk ends at ${durable.index}`);
  return grow(below, entries);
}
