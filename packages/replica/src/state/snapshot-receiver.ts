import { formatBytes, type Logger } from '@holdfast/base';
import { type Failure, isRequestError, problemOf, RequestError } from '@holdfast/protocol';
import type { LogIndex, Message, NodeId, SnapshotMeta, Term } from '@holdfast/raft';
import { SessionMachine, type SessionMachineOptions } from '@holdfast/sessions';
import { type Engine, noCompression, type SnapshotFiles, StorageError } from '@holdfast/storage';
import type { Clock } from '../time/clock.ts';
import type { StateKeeper } from './state-keeper.ts';

/** A request to fetch a snapshot from any member. */
export interface SnapshotWanted {
  /** The snapshot must include every entry up to this index. */
  readonly indexMin: LogIndex;
  /** The leader is tried last, because it is the busiest member. */
  readonly lead: NodeId;
  readonly signal: AbortSignal;
}

export interface IncomingSnapshot {
  readonly meta: SnapshotMeta;
  /** Throws if the transfer cannot be completed. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** After a transfer has run out of disk space, the next waits this long, so that both nodes can free some. */
const NO_SPACE_PAUSE_MS = 5_000;

const installing: Failure = { code: 'NOT_READY', problem: 'this node is installing a snapshot' };

export interface SnapshotReceiverPorts {
  readonly clock: Clock;
  /** The disk space that the file of a snapshot may take now. */
  readonly fileBytesMax: () => number;
  readonly machine: () => SessionMachine;
  readonly replaceMachine: (machine: SessionMachine) => void;
  readonly machineOptions: SessionMachineOptions;
  readonly engine: Engine;
  readonly files: SnapshotFiles;
  readonly keeper: StateKeeper;
  readonly raft: { readonly term: Term; readonly commitIndex: LogIndex };
  /** Fetches a snapshot from a member, which need not be the leader. */
  readonly fetchState: (wanted: SnapshotWanted) => Promise<IncomingSnapshot>;
  /** Passes Raft a snapshot that is durable on this node. */
  readonly step: (message: Message) => void;
  readonly report: Logger;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Fetches and installs a snapshot when the leader has compacted entries that this member needs. The leader only
 * announces that need. The snapshot may come from any member that has applied the announced index, and is kept if the
 * leader changes meanwhile.
 */
export class SnapshotReceiver {
  readonly #ports: SnapshotReceiverPorts;
  readonly #abort = new AbortController();
  /** The latest `MsgSnap` from a leader. */
  #announced: Message | undefined;
  /** The last fetched snapshot. It is durable in a file, but Raft may not have accepted it yet. */
  #held: SnapshotMeta | undefined;
  /** Completes the installation of `#held`, if that began during its transfer. */
  #completeHeld: (() => Promise<SessionMachine>) | undefined;
  /** The index of the last snapshot passed to Raft. */
  #stepped: LogIndex = 0;
  #isFetching = false;
  #isInstalling = false;
  /** Why the last transfer failed. */
  #problem: string | undefined;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(ports: SnapshotReceiverPorts) {
    this.#ports = ports;
  }

  /** Why the state cannot be read now; undefined if it can. */
  get replacing(): Failure | undefined {
    if (this.#isInstalling) return installing;
    return this.#ports.machine().restores.refusal;
  }

  /** Whether this node is fetching a snapshot, or has yet to reach the one that a leader announced. */
  get isNeeded(): boolean {
    return this.#isFetching || (this.#announced?.snapshot?.index ?? 0) > this.#ports.machine().appliedIndex;
  }

  /** Why this node has failed to fetch the snapshot that it needs. */
  get problem(): string | undefined {
    return this.isNeeded ? this.#problem : undefined;
  }

  /** Handles a leader's `MsgSnap`, which says that this node needs a snapshot. */
  onAnnounced(message: Message): void {
    const { clock, raft, machine, step } = this.#ports;
    const { snapshot, from } = message;
    if (snapshot === undefined || message.term < raft.term || this.#abort.signal.aborted) return;
    if (!this.isNeeded) this.#problem = undefined;
    this.#announced = message;
    if (snapshot.index <= raft.commitIndex) step(message);
    else if (raft.commitIndex >= this.#stepped && machine().appliedIndex < this.#stepped) return;
    else if (this.#held !== undefined && this.#held.index > raft.commitIndex) this.#step(this.#held);
    else if (!this.#isFetching && clock.monotonicMs() >= this.#pausedUntilMs) void this.#fetch(snapshot.index, from);
  }

  /** Replaces the state machine with the contents of the snapshot file. The log already starts after this snapshot. */
  async install(meta: SnapshotMeta): Promise<void> {
    const { keeper, files, replaceMachine } = this.#ports;
    this.#isInstalling = true;
    await keeper.exclusively(async () => {
      const complete = this.#completeHeld ?? (await this.#stage(files.read(meta)));
      const machine = await complete();
      this.#completeHeld = undefined;
      keeper.watch(machine);
      replaceMachine(machine);
      await files.removeOlderThan(meta.index);
    });
    this.#isInstalling = false;
    // The checkpoint makes the engine durable, and then removes the snapshot's file.
    keeper.flushSoon();
  }

  stop(): void {
    this.#abort.abort();
  }

  async #fetch(indexMin: LogIndex, lead: NodeId): Promise<void> {
    const { fetchState, fileBytesMax, files, keeper, machine, onFatal } = this.#ports;
    const { signal } = this.#abort;
    this.#isFetching = true;
    try {
      const { meta, chunks } = await fetchState({ indexMin, lead, signal });
      // Compression is not worth its cost here: the file is short-lived, as a later checkpoint removes it.
      if (machine().appliedIndex > 0) await files.keep(meta, limited(chunks, fileBytesMax()), noCompression);
      // A new member has no state to preserve, so it fills its engine while it receives.
      else this.#completeHeld = await keeper.exclusively(() => this.#stage(files.tee(meta, chunks, noCompression)));
      this.#held = meta;
      this.#problem = undefined;
      if (!signal.aborted) this.#step(meta);
    } catch (error) {
      if (isRequestError(error) && error.code === 'UPGRADE_REQUIRED') onFatal(error);
      else if (!signal.aborted) this.#onFailure(error);
    } finally {
      this.#isFetching = false;
    }
  }

  /** No retry is needed here, because the leader repeats its announcement. */
  #onFailure(error: unknown): void {
    const { clock, keeper, report } = this.#ports;
    this.#problem = problemOf(error);
    report('warn', 'failed to fetch a snapshot', { problem: this.#problem });
    if (!(error instanceof StorageError || isRequestError(error)) || error.code !== 'NO_SPACE') return;
    this.#pausedUntilMs = clock.monotonicMs() + NO_SPACE_PAUSE_MS;
    keeper.freeSpace();
  }

  #stage(chunks: AsyncIterable<Uint8Array>): Promise<() => Promise<SessionMachine>> {
    const { engine, machineOptions, onFatal } = this.#ports;
    // Staging clears the engine, which replaces `engine.failed`, so subscribe again.
    return SessionMachine.stage(engine, chunks, machineOptions).finally(() => void engine.failed.then(onFatal));
  }

  /**
   * Passes the snapshot to Raft inside the latest `MsgSnap`, because Raft ignores messages of an older term. A snapshot from
   * a later term waits for that term's leader, or this node would acknowledge entries that the announcer does not have.
   */
  #step(held: SnapshotMeta): void {
    if (this.#announced === undefined || held.term > this.#announced.term) return;
    this.#stepped = held.index;
    this.#ports.step({ ...this.#announced, snapshot: held });
  }
}

/** Ends a transfer before its file fills the disk, because a storage engine that runs out of space stops the node. */
async function* limited(chunks: AsyncIterable<Uint8Array>, sizeBytesMax: number): AsyncGenerator<Uint8Array> {
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    sizeBytes += chunk.length;
    if (sizeBytes > sizeBytesMax) {
      const problem = `the snapshot is larger than the ${formatBytes(Math.max(0, sizeBytesMax))} that the disk can spare`;
      throw new RequestError({ code: 'NO_SPACE', problem });
    }
    yield chunk;
  }
}
