import type { Backend } from '@holdfast/frontend';
import type { Gauges, Meters } from '@holdfast/monitoring';
import type { ClusterStatus, Overview } from '@holdfast/protocol';

/** The kind of request by which readiness is tested. */
export type Probe = 'read' | 'write';

/** The node behind the port. It can be asked at any time, also while the node starts or builds its engine again. */
export interface HttpBackend extends Backend {
  /**
   * The cluster as this node sees it, also without a majority.
   * @throws {RequestError} NOT_READY while the node opens what its disk holds
   */
  status(): ClusterStatus;
  /** What this node has counted and timed since its process began. */
  readonly meters: Meters;
  /** How this node stands now. */
  gauges(): Gauges;
  /**
   * All that is known and was seen of the cluster, and what to make of it; also without a majority.
   * @throws {RequestError} NOT_READY while the node opens what its disk holds
   */
  overview(): Overview;
  /** One line why no requests should be sent to this node; undefined when the probe takes less than a second. */
  notReady(probe: Probe, mustVote: boolean): Promise<string | undefined>;
}
