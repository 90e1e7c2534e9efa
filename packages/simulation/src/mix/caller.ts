import type { Principal } from '@holdfast/frontend';
import { FOLLOWER_LEASE_MS } from '@holdfast/replica';
import type { Machine } from '../cluster/machine.ts';
import type { Window } from '../model/replies.ts';
import type { World } from '../world/world.ts';
import type { Inputs } from './inputs.ts';
import type { Shape } from './shape.ts';

/** The dependencies of one simulated client in the mixed workload. */
export interface CallerPorts {
  readonly world: World;
  /** Given only one machine, the caller stays with that node through any fault, unless it uses a proxy. */
  readonly machines: readonly Machine[];
  readonly inputs: Inputs;
  readonly principal: Principal;
  /** The root secret, or the text of the principal's token. */
  readonly token: string;
  readonly name: string;
  /**
   * The cluster has recovered from all faults and runs the newest version, so callers accept only errors that a healthy
   * cluster can return.
   */
  readonly isCalm: boolean;
  readonly hasQuota: boolean;
}

export interface Caller {
  /** Sends up to this many requests at once, and checks their replies. False if the cluster was unavailable. */
  burst(size: number, habits: Shape): Promise<boolean>;
  /** Makes the next burst use a new process or connection. Native callers may ignore this. */
  leave(): void;
  /** Disconnects without waiting for replies. Returns false if the caller was not connected. */
  abandon?(): boolean;
}

/**
 * Call when sending a request, and call the returned function when the reply arrives. It returns the range of states,
 * in the reference model of the store, that the reply may reflect.
 */
export function beginWindow(world: World): () => Window {
  const { leader, model } = world;
  const from = model.history.position;
  const clusterTimeMs = (): number | undefined =>
    leader?.incarnation.isAlive && !leader.incarnation.isPaused && leader.replica.raft.isLeader
      ? leader.replica.clusterClock.nowMs()
      : undefined;
  const earliestMs = clusterTimeMs() ?? 0;
  return () => {
    const to = model.history.position;
    // After a leader change, drop the bounds on time, because the leaders' clocks may differ.
    if (world.leader !== leader) return { from, to, earliestMs: 0 };
    const lagMs = world.profile.leaseReads ? FOLLOWER_LEASE_MS : 0;
    return { from, to, earliestMs, lagMs, latestMs: clusterTimeMs() ?? Number.POSITIVE_INFINITY };
  };
}
