import { encodeConfChange } from './conf-change.ts';
import { checkConfig, type RaftConfig } from './config.ts';
import { Core, type SavedCore, type StepProblem } from './core.ts';
import { entriesSizeBytes } from './entry-size.ts';
import { broadcastHeartbeat } from './heartbeat.ts';
import { sendTimeoutNow } from './leader.ts';
import { applyConfChange } from './membership.ts';
import { createMessage, isLocal, isResponse } from './message.ts';
import type { Progress } from './progress.ts';
import { useLease } from './read-index.ts';
import { becomeFollower } from './roles.ts';
import { step, tick } from './step.ts';
import { createAppendWork, createApplyWork } from './storage-work.ts';
import type { TrackerConfig } from './tracker.ts';
import {
  type ConfChange,
  type ConfState,
  type Entry,
  type EntryType,
  type HardState,
  type LogIndex,
  type Message,
  NONE,
  type NodeId,
  type Ready,
  type SoftState,
  type StateType,
  type Term,
} from './types.ts';

/** An accepted proposal was appended locally or forwarded to the leader. It is not guaranteed to commit. */
export type ProposeResult =
  { readonly ok: true } | { readonly ok: false; readonly reason: StepProblem; readonly lead: NodeId };

/** Immutable node state returned by {@link RawNode.save}. Equal states have equal JSON. */
export interface SavedRawNode {
  readonly core: SavedCore;
  readonly hardState: HardState;
  readonly softState: SoftState;
}

export interface RaftStatus {
  readonly id: NodeId;
  readonly term: Term;
  readonly vote: NodeId;
  readonly lead: NodeId;
  readonly state: StateType;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly leadTransferee: NodeId;
  readonly config: TrackerConfig;
  /** Replication progress of each member; empty unless this node is the leader. */
  readonly progress: ReadonlyMap<NodeId, Readonly<Progress>>;
}

/**
 * A Raft node as a deterministic state machine, without I/O or clocks. The driver supplies time (`tick`), messages
 * (`step`) and proposals; `ready` returns what to write, apply and send. The driver must process storage messages in
 * order, and deliver their `responses` only after the write is durable (append) or the entries are applied (apply).
 * All other messages may be sent immediately, delayed, duplicated or dropped.
 */
export class RawNode {
  readonly #core: Core;
  #previousHardState: HardState;
  #previousSoftState: SoftState;

  /**
   * @param saved state from `save` to resume from; requires the same `config` and log contents
   * @throws {RangeError} if `config` is invalid
   * @throws {Error} if the stored state is invalid
   */
  constructor(config: RaftConfig, saved?: SavedRawNode) {
    this.#core = new Core(checkConfig(config));
    if (saved === undefined) this.#core.reset(this.#core.term);
    else this.#core.load(saved.core);
    this.#previousHardState = saved?.hardState ?? this.#core.hardState;
    this.#previousSoftState = saved?.softState ?? this.#core.softState;
  }

  get id(): NodeId {
    return this.#core.id;
  }
  get term(): Term {
    return this.#core.term;
  }
  get lead(): NodeId {
    return this.#core.lead;
  }
  get state(): StateType {
    return this.#core.state;
  }
  get isLeader(): boolean {
    return this.#core.state === 'StateLeader';
  }
  /** Whether this node may become leader: it is a voter, and is not installing a snapshot. */
  get isPromotable(): boolean {
    return this.#core.isPromotable;
  }
  /** On a leader: the log may hold a membership change that is not applied yet, so no other would be accepted. */
  get hasPendingConfChange(): boolean {
    return this.#core.pendingConfIndex > this.#core.log.applied;
  }
  /** Whether this node leads and would serve a read now without a ReadIndex round, under its lease. */
  get hasLease(): boolean {
    return this.#core.leadTransferee === NONE && this.#core.lease.isHeld;
  }
  /**
   * While this node holds a lease, as the leader or a follower, an index of its log after which no entry is committed
   * anywhere. A read may be served once that index is applied, or at once if the unapplied entries cannot change its
   * result. Undefined without a lease.
   */
  get leaseReadIndex(): LogIndex | undefined {
    const core = this.#core;
    if (this.isLeader) return this.hasLease && core.hasCommittedInTerm ? core.log.committed : undefined;
    return core.heldLease.isHeld(core) ? core.log.lastIndex() : undefined;
  }
  /**
   * How much longer this node refuses to vote or campaign, because another may hold a lease. Always 0 if leases are
   * timed in ticks.
   */
  get promiseRemainingMs(): number {
    const core = this.#core;
    return Math.max(core.promise.remainingMs(), core.grantedLeases.refusalMs(core.id));
  }
  get lastIndex(): LogIndex {
    return this.#core.log.lastIndex();
  }
  get lastTerm(): Term {
    return this.#core.log.lastTerm();
  }
  get commitIndex(): LogIndex {
    return this.#core.log.committed;
  }

  tick(): void {
    tick(this.#core);
  }

  /** On a leader, sends heartbeats without waiting for a tick. */
  heartbeat(): void {
    if (this.isLeader) broadcastHeartbeat(this.#core);
  }

  /** Processes a message from a peer, or one of the `responses` of a storage message. */
  step(message: Message): StepProblem | undefined {
    const isFromThread = message.from < 0;
    if (isLocal(message.type) && !isFromThread) return 'local-message';
    if (isResponse(message.type) && !isFromThread && !this.#core.tracker.progress.has(message.from)) {
      return 'peer-not-found';
    }
    return step(this.#core, message);
  }

  /** Proposes one entry. Followers forward it to the leader. */
  propose(data: Uint8Array): ProposeResult {
    return this.#propose('EntryNormal', data);
  }

  /**
   * Proposes a membership change. If an earlier change is still pending, an empty entry is appended instead, so the
   * outcome is known only when the entry is applied.
   */
  proposeConfChange(change: ConfChange, { v1 = false }: { v1?: boolean } = {}): ProposeResult {
    return this.#propose(v1 ? 'EntryConfChange' : 'EntryConfChangeV2', encodeConfChange(change));
  }

  /** Applies a committed configuration change. All nodes must apply the same changes, in log order. */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.#core, change);
  }

  /**
   * Requests a read index, which is returned as a `ReadState` with the same `context`. The request is silently dropped
   * if there is no leader or the leader changes; retry with a new, unique `context`.
   */
  readIndex(context: number): void {
    this.#local('MsgReadIndex', { context });
  }

  /** Call before reading by `leaseReadIndex`. A node requests and renews its lease only while it has reads. */
  useLease(): void {
    if (this.isLeader) useLease(this.#core);
    else this.#core.heldLease.use(this.#core);
  }

  /** Transfers leadership to `target` (thesis §3.10). The transfer is aborted after an election timeout. */
  transferLeader(target: NodeId): void {
    step(this.#core, createMessage('MsgTransferLeader', this.id, { from: target }));
  }

  /**
   * Makes a follower forget its leader, so that it can vote once `promiseRemainingMs` is 0. The term stays, and
   * campaigns still use pre-vote. Ignored with tick-based leases.
   */
  forgetLeader(): void {
    this.#local('MsgForgetLeader');
  }

  campaign(): void {
    this.#local('MsgHup');
  }

  /**
   * Steps down without changing the term. Heartbeats stop, and the other voters elect a new leader.
   * @param successor is asked to campaign at once. If its log is too short to win, an ordinary election follows.
   */
  stepDown(successor?: NodeId): void {
    if (!this.isLeader) return;
    if (successor !== undefined) sendTimeoutNow(this.#core, successor);
    becomeFollower(this.#core, this.term, NONE);
  }

  /** Reports that a message to this peer could not be sent. */
  reportUnreachable(id: NodeId): void {
    step(this.#core, createMessage('MsgUnreachable', this.id, { from: id }));
  }

  /** Reports a snapshot transfer's outcome. Replication to the peer pauses until this call, or until the peer catches up. */
  reportSnapshot(id: NodeId, delivered: boolean): void {
    step(this.#core, createMessage('MsgSnapStatus', this.id, { from: id, reject: !delivered }));
  }

  /** The entries from `index` on, until they exceed `sizeBytesMax`. Undefined if they were compacted. */
  entriesFrom(index: LogIndex, sizeBytesMax: number): readonly Entry[] | undefined {
    return this.#core.log.entries(index, sizeBytesMax);
  }

  /** The size of the entries that this leader has appended and not yet applied. */
  get uncommittedBytes(): number {
    return this.#core.uncommittedBytes;
  }

  hasReady(): boolean {
    const core = this.#core;
    return (
      core.messages.length > 0 ||
      core.messagesAfterAppend.length > 0 ||
      core.readStates.length > 0 ||
      core.log.unstable.hasNextEntries() ||
      core.log.unstable.nextSnapshot() !== undefined ||
      core.log.hasNextCommitted(core.config.applyUnstableEntries) ||
      core.lead !== this.#previousSoftState.lead ||
      core.state !== this.#previousSoftState.state ||
      this.#hasNewHardState()
    );
  }

  /** Returns the pending work. The caller must process all of it: it is not returned again. */
  ready(): Ready {
    const core = this.#core;
    const allowUnstable = core.config.applyUnstableEntries;
    const { hardState, softState } = core;
    const previous = this.#previousHardState;
    const isSoftNew =
      softState.lead !== this.#previousSoftState.lead || softState.state !== this.#previousSoftState.state;
    const isHardNew = this.#hasNewHardState();
    const entries = core.log.unstable.nextEntries();
    const snapshot = core.log.unstable.nextSnapshot();
    const committedEntries = core.log.nextCommitted(allowUnstable);
    const readStates = core.readStates;
    const messages = core.messages;

    const append = createAppendWork(core, entries, isHardNew ? hardState : undefined, snapshot);
    if (append !== undefined) messages.push(append);
    const apply = createApplyWork(core, committedEntries);
    if (apply !== undefined) messages.push(apply);

    core.messages = [];
    core.messagesAfterAppend = [];
    core.readStates = [];
    core.log.unstable.acceptInProgress();
    const last = committedEntries.at(-1);
    if (last !== undefined) core.log.acceptApplying(last.index, entriesSizeBytes(committedEntries), allowUnstable);
    this.#previousHardState = hardState;
    this.#previousSoftState = softState;
    return {
      softState: isSoftNew ? softState : undefined,
      hardState: isHardNew ? hardState : undefined,
      readStates,
      entries,
      snapshot,
      committedEntries,
      messages,
      mustSync: entries.length > 0 || hardState.term !== previous.term || hardState.vote !== previous.vote,
    };
  }

  status(): RaftStatus {
    const { id, term, vote, lead, state, log, tracker, leadTransferee } = this.#core;
    return {
      id,
      term,
      vote,
      lead,
      state,
      commit: log.committed,
      applied: log.applied,
      leadTransferee,
      config: tracker.config,
      progress: state === 'StateLeader' ? tracker.progress : new Map(),
    };
  }

  /**
   * Returns the node's state as plain data, excluding its `RaftConfig` and durable log. Nodes with equal state,
   * `RaftConfig` and log behave identically. For model checking and tests.
   */
  save(): SavedRawNode {
    return { core: this.#core.save(), hardState: this.#previousHardState, softState: this.#previousSoftState };
  }

  #propose(type: EntryType, data: Uint8Array): ProposeResult {
    const entries = [{ term: 0, index: 0, type, data }];
    const reason = step(this.#core, createMessage('MsgProp', this.id, { from: this.id, entries }));
    return reason === undefined ? { ok: true } : { ok: false, reason, lead: this.#core.lead };
  }

  #local(type: Message['type'], fields: Partial<Message> = {}): void {
    step(this.#core, createMessage(type, this.id, fields, this.id));
  }

  #hasNewHardState(): boolean {
    const { term, vote, log } = this.#core;
    const previous = this.#previousHardState;
    const isEmpty = term === 0 && vote === NONE && log.committed === 0;
    return !isEmpty && (term !== previous.term || vote !== previous.vote || log.committed !== previous.commit);
  }
}
