import type { Backend } from '@holdfast/frontend';
import type { Gauges, Meters } from '@holdfast/monitoring';
import type { ClusterStatus, Overview } from '@holdfast/protocol';

/** The kind of request by which readiness is tested. */
export type Probe = 'read' | 'write';

/** The node behind the HTTP listener. It can be called at any time, even while it starts or restarts its replica. */
export interface HttpBackend extends Backend {
  /**
   * The cluster as this node sees it. Works without a quorum.
   * @throws {RequestError} NOT_READY while the node loads its data directory
   */
  status(): ClusterStatus;
  /** The counters and histograms since the process started. */
  readonly meters: Meters;
  gauges(): Gauges;
  /**
   * The cluster's status, history and health checks. Works without a quorum.
   * @throws {RequestError} NOT_READY while the node loads its data directory
   */
  overview(): Overview;
  /**
   * Returns a one-line reason why this node should get no requests, such as the probe not succeeding within a second.
   * Undefined if it is ready.
   */
  notReady(probe: Probe, mustVote: boolean): Promise<string | undefined>;
}
