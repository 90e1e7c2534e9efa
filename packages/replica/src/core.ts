import type { RawNode } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';
import type { Driver } from './driver/driver.ts';
import type { ClusterClock } from './time/cluster-clock.ts';

/** The objects that all components of a replica share. */
export interface Core {
  readonly raft: RawNode;
  readonly driver: Driver;
  readonly clusterClock: ClusterClock;
  /** Returns the current state machine. Installing a snapshot replaces the instance. */
  readonly machine: () => SessionMachine;
  /** Stops the replica after an unrecoverable error. */
  readonly onFatal: (error: unknown) => void;
}
