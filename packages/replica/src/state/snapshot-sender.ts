import type { LogIndex, NodeId } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';
import { PeerError } from '../peer-codec.ts';
import type { Clock, Timer } from '../time/clock.ts';
import type { AppliedWaiters } from './applied-waiters.ts';
import type { IncomingSnapshot } from './snapshot-receiver.ts';

/** A snapshot that is being sent, read from a frozen view of the state. */
export interface ServedSnapshot extends IncomingSnapshot {
  readonly release: () => Promise<void>;
}

/** How often the leader tells a peer to fetch a snapshot. The peer may have missed the message, or found no source. */
const ANNOUNCE_AGAIN_MS = 3_000;
/** How long a member waits to catch up if the requested snapshot is newer than its own state. */
const SERVE_WAIT_MS = 2_000;

export interface SnapshotSenderPorts {
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly waiters: AppliedWaiters;
  /** Whether a snapshot or a restore is replacing the state here. */
  readonly isReplacing: () => boolean;
  readonly reportSnapshot: (to: NodeId, delivered: boolean) => void;
}

/** Serves snapshots to members that lag too far for the log. On the leader, also makes Raft resend `MsgSnap` to them. */
export class SnapshotSender {
  readonly #ports: SnapshotSenderPorts;
  readonly #announcements = new Map<NodeId, Timer>();
  readonly #served = new Set<ServedSnapshot>();

  constructor(ports: SnapshotSenderPorts) {
    this.#ports = ports;
  }

  get isServing(): boolean {
    return this.#served.size > 0;
  }

  /** Call after sending a peer `MsgSnap`. A timer reports the snapshot as failed, so that Raft resends it if needed. */
  announcedTo(to: NodeId): void {
    const { clock, reportSnapshot } = this.#ports;
    this.#announcements.get(to)?.cancel();
    const again = clock.after(ANNOUNCE_AGAIN_MS, () => {
      this.#announcements.delete(to);
      reportSnapshot(to, false);
    });
    this.#announcements.set(to, again);
  }

  /**
   * Opens a snapshot of the current state for another member. The caller must release it.
   * @throws {PeerError} BUSY while the local state is being replaced
   * @throws {RequestError} TIMEOUT if this node does not reach `indexMin` in time
   */
  async serve(indexMin: LogIndex): Promise<ServedSnapshot> {
    const { machine, waiters, isReplacing } = this.#ports;
    await waiters.wait(indexMin, SERVE_WAIT_MS);
    if (isReplacing()) throw new PeerError('BUSY', 'this node is installing a snapshot');
    const state = await machine().snapshotChunks({ prefersBlocks: true });
    this.#served.add(state);
    return { ...state, release: () => state.release().finally(() => this.#served.delete(state)) };
  }

  stop(): void {
    for (const timer of this.#announcements.values()) timer.cancel();
    this.#announcements.clear();
  }
}
