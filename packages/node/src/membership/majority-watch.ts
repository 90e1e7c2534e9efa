import type { Logger } from '@holdfast/base';
import { totalWaitMs } from '@holdfast/protocol';
import { type LogIndex, NONE, type NodeId } from '@holdfast/raft';
import type { Clock, Timer } from '@holdfast/replica';
import type { ClusterEvents } from '../status/cluster-events.ts';
import type { MemberDirectory } from './member-directory.ts';

/** After this long without a leader, the node sends its clients away. With default timeouts, an election ends sooner. */
const LOST_AFTER_MS = 3_000;
const ELECTION_POLL_MS = 500;
const PROGRESS_EVERY_MS = 10_000;
const HELP =
  'start them with their original data, adding --join HOST:PORT if addresses have changed; if the data is lost, see holdfast recover --help';

export interface MajorityWatchPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly clusterEvents: Pick<ClusterEvents, 'record'>;
  readonly selfNodeId: NodeId;
  readonly raft: { readonly lead: NodeId; readonly commitIndex: LogIndex };
  readonly electionTimeoutMs: number;
  readonly appliedIndex: () => LogIndex;
  readonly voters: () => readonly NodeId[];
  readonly directory: Pick<MemberDirectory, 'get'>;
  readonly isPeerConnected: (nodeId: NodeId) => boolean;
  /** The ID of the foreign cluster whose node responds at this address, if any. */
  readonly otherClusterAt: (address: string) => string | undefined;
}

/**
 * Logs why startup is waiting, and later reports each loss and return of the quorum once. A missing leader indicates
 * the loss: a leader steps down when it does not hear from a majority, and an isolated follower forgets its leader.
 */
export class MajorityWatch {
  readonly #ports: MajorityWatchPorts;
  #logged = '';
  #progressLoggedAtMs = Number.NEGATIVE_INFINITY;
  #isServing = false;
  #timer: Timer | undefined;
  #lostAtMs = 0;
  /** How the current lack of a leader was reported, once it has lasted for `LOST_AFTER_MS`. */
  #reported: 'election' | 'loss' | undefined;

  constructor(ports: MajorityWatchPorts) {
    this.#ports = ports;
  }

  /** False if neither the leader nor a majority of voters is connected, or after `LOST_AFTER_MS` without a leader. */
  get hasQuorum(): boolean {
    return this.#reported === undefined && this.#isConnected;
  }

  /**
   * True if there has been no leader for `LOST_AFTER_MS` and no majority is connected. Neither an election nor
   * forwarding requests to a peer can then help soon.
   */
  get isCutOff(): boolean {
    return this.#reported !== undefined && !this.#isConnected;
  }

  get #isFollowing(): boolean {
    const { selfNodeId, raft, isPeerConnected } = this.#ports;
    return raft.lead !== NONE && raft.lead !== selfNodeId && isPeerConnected(raft.lead);
  }

  get #isConnected(): boolean {
    const { selfNodeId, voters, isPeerConnected } = this.#ports;
    if (this.#isFollowing) return true;
    return voters().filter((id) => id === selfNodeId || isPeerConnected(id)).length > voters().length / 2;
  }

  /** Logs why startup is slow. The same reason is not repeated. */
  reportSlowStart(): void {
    const { raft, appliedIndex, voters } = this.#ports;
    const { length } = voters();
    if (length > 0 && raft.lead !== NONE && raft.commitIndex > appliedIndex()) {
      this.#reportProgress(raft.commitIndex - appliedIndex());
      return;
    }
    let waiting = `waiting for a majority of ${length} voters; ${this.#reason()}`;
    if (length === 0) waiting = 'waiting for a snapshot from another member';
    else if (this.#isFollowing) waiting = 'catching up with the leader; a snapshot can take minutes';
    if (waiting !== this.#logged) this.#ports.log('warn', waiting);
    this.#logged = waiting;
  }

  /** Call it when this node has committed its first entry. */
  serve(): void {
    this.#isServing = true;
    this.leaderChanged();
  }

  leaderChanged(): void {
    const { clock, raft } = this.#ports;
    if (!this.#isServing) return;
    if (raft.lead !== NONE) {
      this.#timer?.cancel();
      this.#timer = undefined;
      if (this.#reported === 'loss') this.#reportReturn(raft.lead);
      this.#reported = undefined;
    } else if (this.#timer === undefined) {
      this.#lostAtMs = clock.monotonicMs();
      this.#timer = clock.after(LOST_AFTER_MS, () => this.#reportNoLeader(LOST_AFTER_MS));
    }
  }

  /** A stopping node still loses its leader, which must start no timer. */
  close(): void {
    this.#isServing = false;
    this.#timer?.cancel();
  }

  /**
   * Logs replay progress, so that operators wait. After a crash under heavy load, replay takes minutes, and a restart
   * would begin it again.
   */
  #reportProgress(entriesLeft: number): void {
    const { clock, log } = this.#ports;
    if (clock.monotonicMs() - this.#progressLoggedAtMs < PROGRESS_EVERY_MS) return;
    this.#progressLoggedAtMs = clock.monotonicMs();
    this.#logged = `replaying the log: ${entriesLeft} entries remaining; the node will be ready when replay completes`;
    log('warn', this.#logged);
  }

  /** While a majority is connected, the quorum counts as lost only when an election should have ended. */
  #reportNoLeader(waitedMs: number): void {
    const { clock, log, electionTimeoutMs } = this.#ports;
    if (!this.#isConnected || waitedMs >= totalWaitMs(LOST_AFTER_MS, electionTimeoutMs)) {
      this.#reportLoss();
      return;
    }
    if (this.#reported === undefined) log('warn', 'an election is in progress: a majority of the voters is connected');
    this.#reported = 'election';
    this.#timer = clock.after(ELECTION_POLL_MS, () => this.#reportNoLeader(waitedMs + ELECTION_POLL_MS));
  }

  #reportLoss(): void {
    this.#reported = 'loss';
    const text = `quorum lost: reads and writes are refused; ${this.#reason()}`;
    this.#ports.clusterEvents.record('warn', 'majority', text, null, { majority: false });
  }

  #reportReturn(lead: NodeId): void {
    const { clock, clusterEvents, directory } = this.#ports;
    const seconds = Math.round((clock.monotonicMs() - this.#lostAtMs) / 1_000);
    const leader = directory.get(lead)?.name ?? `node ${lead}`;
    const text = `quorum restored after ${seconds} s; the leader is ${leader}`;
    clusterEvents.record('warn', 'majority', text, `${seconds} s`, { majority: true, leader, seconds });
  }

  #reason(): string {
    const { selfNodeId, raft, voters, directory, isPeerConnected, otherClusterAt } = this.#ports;
    const missing = voters()
      .filter((id) => id !== selfNodeId && !isPeerConnected(id))
      .map((id) => directory.get(id) ?? { name: `node ${id}`, address: 'unknown address' })
      .map(({ name, address }) => {
        const other = otherClusterAt(address);
        return `${name} (${address}${other === undefined ? '' : `, now used by a node of cluster ${other}`})`;
      });
    const unreachable = `unreachable: ${missing.join(', ')}`;
    if (missing.length > 0 && !this.#isConnected) return `${unreachable}; ${HELP}`;
    const waiting = raft.lead === NONE ? 'no leader has been elected yet' : 'the leader has not responded yet';
    return missing.length > 0 ? `${waiting}; ${unreachable}` : waiting;
  }
}
