import { decodeBatchHeader, stampTime } from '@holdfast/protocol';
import {
  APPEND_THREAD,
  APPLY_THREAD,
  type ConfChange,
  type Entry,
  type LogIndex,
  type Message,
  NONE,
  type NodeId,
  type RawNode,
  type Ready,
  type SnapshotMeta,
  type SoftState,
} from '@holdfast/raft';
import type { Log } from '@holdfast/storage';
import type { Environment } from '../environment.ts';
import { LeaderSilence } from '../members/leader-silence.ts';
import { OwnPromise, type Promised } from '../members/peer-memory.ts';
import type { FrameInfo, ReplicaSettings } from '../replica-parts.ts';
import type { Timer } from '../time/clock.ts';
import type { ClusterClock } from '../time/cluster-clock.ts';
import { isKnownEntry } from '../writes/forwarded-proposals.ts';
import type { ProposeOutcome } from '../writes/proposals.ts';
import { CommitNotifier } from './commit-notifier.ts';
import { DiskWatchdog } from './disk-watchdog.ts';
import { HeartbeatPauses } from './heartbeat-pauses.ts';
import { StallNotices } from './stall-notices.ts';

/** The default length of a Raft tick, the unit of election and heartbeat timeouts. */
export const TICK_MS = 50;
/**
 * The interval between calls of `log.recordDurableEnd`, which records on disk how far the log is synced. A synced entry
 * is covered after at most two calls and an fsync, which together take under a second.
 */
const DURABLE_END_MS = 400;

/** The driver's callbacks into the rest of the replica. */
export interface DriverWork {
  /** Submits the queued writes and reads to Raft. Called before Raft's output is processed. */
  flush(): void;
  /**
   * Receives a proposal that a follower forwarded. Returning true keeps it from Raft: the callee may pass it to
   * `appendHeld`, now or later.
   */
  holdsForwarded(message: Message): boolean;
  onTick(): void;
  /** Applies committed entries, in order. */
  apply(entries: readonly Entry[], done: () => void): void;
  /** Entries or a snapshot have been applied, which may unblock reads. */
  onApplied(): void;
  /** This node or a follower asks for a read index. */
  onReadIndex?(context: number): void;
  /** A read may be answered once `index` is applied. */
  onReadState(context: number, index: LogIndex): void;
  onLeader(lead: NodeId, isSelf: boolean): void;
  /** This follower has not heard from its leader for an election timeout. */
  onLeaderSilent(): void;
  /** This leader is telling a peer to fetch a snapshot. If the peer installs none, `reportSnapshot` must be called. */
  onSnapshotNeeded(by: NodeId): void;
  /** The leader says that this node needs a snapshot. Fetch it separately, and then call `onSnapshot`. */
  onSnapshotAnnounced(message: Message): void;
  /** The log now starts after this snapshot, which must replace the state machine before any entry is applied. */
  installSnapshot(snapshot: SnapshotMeta): Promise<void>;
  /** The active state machine version. No entry that needs a newer one may enter the log. */
  activeVersion(): number;
  /** The node must stop: the log or the state can no longer be trusted. */
  onFatal(error: Error): void;
}

export interface DriverPorts {
  readonly environment: Environment;
  readonly raft: RawNode;
  readonly log: Log;
  readonly clusterClock: ClusterClock;
  /** Hands messages to the peers; may drop any of them. */
  readonly send: (messages: readonly Message[]) => void;
  readonly work: DriverWork;
  readonly settings: Pick<ReplicaSettings, 'tickMs'>;
}

/**
 * The loop around the Raft core. Inputs (messages, ticks, proposals, completed disk writes) go to the core as they
 * arrive. Its output is processed once per turn of the event loop, so that one frame per peer and one log write cover
 * all inputs of that turn.
 */
export class Driver {
  readonly heartbeats: HeartbeatPauses;
  readonly stalls: StallNotices;
  readonly #ports: DriverPorts;
  #scheduled = false;
  #stopped = false;
  #lead: NodeId = NONE;
  #wasLeader = false;
  #wasFollower = true;
  #ticker: Timer | undefined;
  #durableEndTimer: Timer | undefined;
  readonly #commitNotifier: CommitNotifier;
  readonly #watchdog: DiskWatchdog;
  readonly #tickMs: number;
  readonly #silence = new LeaderSilence();
  readonly #promise = new OwnPromise();
  /** Set while a snapshot is being installed. Later log writes are acknowledged only after the installation. */
  #installing: Promise<void> | undefined;

  constructor(ports: DriverPorts) {
    this.#ports = ports;
    const { environment, raft, send, settings } = ports;
    const { clock, report } = environment;
    this.#tickMs = settings.tickMs ?? TICK_MS;
    this.heartbeats = new HeartbeatPauses(environment, raft, () => this.wake());
    this.stalls = new StallNotices(raft, this.heartbeats);
    this.#commitNotifier = new CommitNotifier(clock, send);
    this.#watchdog = new DiskWatchdog({ clock, raft, report });
  }

  start(): void {
    this.#tick();
    this.#recordDurableEnd();
    this.wake();
  }

  stop(): void {
    this.#stopped = true;
    this.#commitNotifier.stop();
    this.#ticker?.cancel();
    this.#durableEndTimer?.cancel();
  }

  /** The term and log index that this node has durably acknowledged since it started. */
  get promised(): Promised {
    return this.#promise.promised;
  }

  /** Handles one frame of messages from a peer. */
  onMessages(from: NodeId, messages: readonly Message[], times: FrameInfo): void {
    this.#input(({ raft, clusterClock, work }) => {
      clusterClock.observePeerWall(from, times.wallMs);
      // While there is no leader, learn log time (the cluster's shared clock) from peers. Skip a peer whose time is
      // from an older term than this node's last entry, because a cluster restart may have reset the clock since.
      const { timeTerm = 0 } = times;
      if (raft.lead === NONE && timeTerm >= Math.max(1, raft.lastTerm))
        clusterClock.observePeer(times.logTimeMs, timeTerm);
      for (const message of messages) {
        if (message.type === 'MsgSnap') {
          work.onSnapshotAnnounced(message);
          continue;
        }
        if (message.type === 'MsgTimeoutNow' && this.#watchdog.isHung) continue;
        if (isPreVote(message) && clusterClock.awaitsClocks()) continue;
        if (message.type === 'MsgReadIndex') work.onReadIndex?.(message.context);
        if (message.type === 'MsgProp') {
          if (raft.isLeader && !message.entries.every((entry) => isKnownEntry(entry, work.activeVersion()))) continue;
          if (work.holdsForwarded(message)) continue;
          if (raft.isLeader) this.#commitNotifier.await(from, raft.lastIndex + 1);
        }
        raft.step(message);
        this.stalls.receive(message);
        const endsSilence = message.type === 'MsgApp' || message.type === 'MsgHeartbeat';
        if (endsSilence && from === raft.lead) this.#silence.onHeard(raft.term);
      }
      // Trust the frame's log time only if it has a message that leaders alone send. `raft.lead` may name a node that
      // has since restarted, and whose log time is only a guess from wall clocks.
      if (from === raft.lead && messages.some(isSentByLeader)) clusterClock.observeLeader(times.logTimeMs, raft.term);
    });
  }

  /** Call once a snapshot is received, verified and durable. `message` must describe exactly that snapshot. */
  onSnapshot(message: Message): void {
    this.#input(({ raft }) => void raft.step(message));
  }

  reportSnapshot(to: NodeId, delivered: boolean): void {
    this.#input(({ raft }) => raft.reportSnapshot(to, delivered));
  }

  reportUnreachable(nodeId: NodeId): void {
    this.#input(({ raft }) => raft.reportUnreachable(nodeId));
  }

  /** Forgets a disconnected or silent leader, so that this node may grant pre-votes (etcd's MsgForgetLeader). */
  forgetLeader(): void {
    this.#input(({ raft }) => raft.forgetLeader());
  }

  campaign(): void {
    if (!this.#watchdog.isHung) this.#input(({ raft }) => raft.campaign());
  }

  transferLeader(to: NodeId): void {
    this.#input(({ raft }) => raft.transferLeader(to));
  }

  /** Proposes a configuration change; false when this node cannot. Whether it took effect shows when it is applied. */
  proposeConfChange(change: ConfChange): boolean {
    let isTaken = false;
    this.#input(({ raft }) => {
      isTaken = raft.proposeConfChange(change).ok;
    });
    return isTaken;
  }

  /** Resolves when the commit index last passed to the log is durable. Never settles after `stop`. */
  noteCommit(): Promise<void> {
    return new Promise((resolve, reject) => {
      const done = (error?: Error) => {
        if (this.#stopped) return;
        if (error === undefined) resolve();
        else reject(error);
      };
      this.#ports.log.append({ entries: [], mustSync: true }, done);
    });
  }

  /** Proposes one entry. A leader appends it to its log, and a follower forwards it to the leader. */
  propose(payload: Uint8Array): ProposeOutcome {
    const { raft, clusterClock } = this.#ports;
    if (raft.lead === NONE) return 'no-leader';
    const { isLeader } = raft;
    if (isLeader) stampTime(payload, clusterClock.nowMs());
    const result = raft.propose(payload);
    if (result.ok) return isLeader ? 'appended' : 'forwarded';
    return result.reason === 'overloaded' ? 'overloaded' : 'no-leader';
  }

  /** Appends a batch of writes to this leader's log; never forwards it. */
  appendHeld(payload: Uint8Array, timeMs: number): boolean {
    const { raft } = this.#ports;
    this.#stepDownAfterSleep();
    if (this.#stopped || !raft.isLeader) return false;
    stampTime(payload, timeMs);
    if (!raft.propose(payload).ok) return false;
    const { originNode } = decodeBatchHeader(payload);
    if (originNode !== raft.id) this.#commitNotifier.await(originNode, raft.lastIndex);
    this.wake();
    return true;
  }

  readIndex(context: number): boolean {
    const { raft } = this.#ports;
    if (raft.lead === NONE) return false;
    this.#ports.work.onReadIndex?.(context);
    raft.readIndex(context);
    return true;
  }

  /** Schedules the processing of Raft's output for the end of this turn of the event loop. */
  wake(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#ports.environment.soon(() => {
      this.#scheduled = false;
      this.turn();
    });
  }

  #tick(): void {
    this.#input(({ environment: { clock }, raft, work }) => {
      this.#ticker = clock.after(this.#tickMs, () => this.#tick());
      this.#watchdog.onTick();
      const isLeaderBusy = this.stalls.tick();
      // Skipping ticks suspends the election timeout. With a hung disk, this node could not persist a vote anyway.
      if (raft.isLeader || !(this.#watchdog.isHung || isLeaderBusy)) {
        raft.tick();
        if (this.#silence.tick(raft.term)) work.onLeaderSilent();
      }
      work.onTick();
    });
  }

  #recordDurableEnd(): void {
    const { environment, log } = this.#ports;
    this.#durableEndTimer = environment.clock.after(DURABLE_END_MS, () => this.#recordDurableEnd());
    log.recordDurableEnd();
  }

  /** Passes an input to Raft. If Raft throws, as it does when its log lacks committed entries, the whole node must stop. */
  #input(give: (ports: DriverPorts) => void): void {
    if (this.#stopped) return;
    try {
      give(this.#ports);
    } catch (error) {
      this.#fail(error);
    }
    this.wake();
  }

  /** Submits queued work and processes Raft's output at once. Other than from a timer, use `wake`. */
  turn(): void {
    if (this.#stopped) return;
    const { raft, work } = this.#ports;
    try {
      this.#stepDownAfterSleep();
      work.flush();
      while (raft.hasReady()) this.#handleReady(raft.ready());
    } catch (error) {
      this.#fail(error);
    }
  }

  #stepDownAfterSleep(): void {
    const { raft, clusterClock, environment } = this.#ports;
    if (!this.#wasLeader || !raft.isLeader || !clusterClock.hasSlept()) return;
    environment.report('warn', 'stepping down as leader: this host was suspended, or its clock and uptime have jumped');
    raft.stepDown();
  }

  /** Raft's messages to `APPEND_THREAD` and `APPLY_THREAD` ask this node to write or apply entries. No threads are used. */
  #handleReady(ready: Ready): void {
    if (ready.softState !== undefined) this.#noticeRole(ready.softState);
    const outgoing: Message[] = [];
    for (const message of ready.messages) {
      if (message.to === APPEND_THREAD) this.#append(message);
      else if (message.to === APPLY_THREAD) this.#apply(message);
      else outgoing.push(this.stalls.attachTo(message));
      if (message.type === 'MsgSnap') this.#ports.work.onSnapshotNeeded(message.to);
    }
    const leaving = this.#commitNotifier.filter(outgoing);
    if (leaving.length > 0) this.#ports.send(leaving);
    for (const { context, index } of ready.readStates) this.#ports.work.onReadState(context, index);
  }

  /** The message's `responses`, such as a follower's acknowledgment, are delivered only once its entries are durable. */
  #append(message: Message): void {
    const { log } = this.#ports;
    const { entries, snapshot, responses } = message;
    const hardState =
      message.term === 0 ? undefined : { term: message.term, vote: message.vote, commit: message.commit };
    this.#watchdog.onAppend();
    log.append({ hardState, entries, snapshot }, (error) => {
      if (this.#stopped) return;
      this.#watchdog.onAppended();
      if (error !== undefined) this.#fail(error);
      else if (snapshot === undefined && this.#installing === undefined) this.#deliver(responses);
      else this.#deliverAfterInstall(snapshot, responses);
    });
  }

  /**
   * Delivers responses in the order of their log writes, once any pending snapshot is installed. Entries that follow
   * the snapshot must not be acknowledged earlier. Raft would then treat the snapshot as the end of its log, and could
   * vote for a candidate that lacks those entries.
   */
  #deliverAfterInstall(snapshot: SnapshotMeta | undefined, responses: readonly Message[]): void {
    const { work } = this.#ports;
    const installing = (this.#installing ?? Promise.resolve())
      .then(() => (snapshot === undefined ? undefined : work.installSnapshot(snapshot)))
      .then(() => {
        if (this.#installing === installing) this.#installing = undefined;
        this.#deliver(responses);
        work.onApplied();
      });
    this.#installing = installing;
    installing.catch((error) => this.#fail(error));
  }

  #apply(message: Message): void {
    const { work } = this.#ports;
    work.apply(message.entries, () => {
      this.#deliver(message.responses);
      work.onApplied();
    });
  }

  /** Delivers the responses that waited for a log write or an apply to complete. */
  #deliver(responses: readonly Message[]): void {
    if (responses.length === 0) return;
    this.#input(({ raft, send }) => {
      const outgoing: Message[] = [];
      for (const response of responses) {
        this.#promise.note(response);
        if (response.to === raft.id) raft.step(response);
        else outgoing.push(response);
      }
      if (outgoing.length > 0) send(outgoing);
    });
  }

  #noticeRole({ lead, state }: SoftState): void {
    const { raft, clusterClock, work, environment } = this.#ports;
    const { meters } = environment;
    const isFollower = state === 'StateFollower';
    if (this.#wasFollower && !isFollower) meters.elections += 1;
    this.#wasFollower = isFollower;
    const isLeader = raft.isLeader;
    if (lead === this.#lead && isLeader === this.#wasLeader) return;
    if (lead !== NONE && lead !== this.#lead) meters.leaderChanges += 1;
    this.#lead = lead;
    this.#wasLeader = isLeader;
    if (isLeader) clusterClock.lead(raft.term);
    work.onLeader(lead, isLeader);
  }

  #fail(error: unknown): void {
    if (this.#stopped) return;
    this.stop();
    this.#ports.work.onFatal(error instanceof Error ? error : new Error(String(error)));
  }
}

function isSentByLeader({ type }: Message): boolean {
  return (
    type === 'MsgApp' ||
    type === 'MsgHeartbeat' ||
    type === 'MsgSnap' ||
    type === 'MsgReadIndexResp' ||
    type === 'MsgLeaseResp'
  );
}

function isPreVote({ type }: Message): boolean {
  return type === 'MsgPreVote' || type === 'MsgPreVoteResp';
}
