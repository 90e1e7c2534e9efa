import type { Logger } from '@holdfast/base';
import { type Failure, isRequestError, problemOf } from '@holdfast/protocol';
import type { LogIndex, Message, NodeId, SnapshotMeta, Term } from '@holdfast/raft';
import { SessionMachine, type SessionMachineOptions } from '@holdfast/sessions';
import { type Engine, noCompression, type SnapshotFiles } from '@holdfast/storage';
import type { StateKeeper } from './state-keeper.ts';

/** What a member that lacks a state looks for. */
export interface WantedState {
  /** The state must contain every entry up to here. */
  readonly indexMin: LogIndex;
  /** Asked last: it has the most to do. */
  readonly lead: NodeId;
  readonly signal: AbortSignal;
}

/** A whole state on its way in. */
export interface IncomingState {
  readonly meta: SnapshotMeta;
  /** Ends when all has come; throws when no more of it can be had. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

const installing: Failure = { code: 'NOT_READY', problem: 'this node is installing a snapshot' };

export interface SnapshotReceiverPorts {
  readonly machine: () => SessionMachine;
  readonly replaceMachine: (machine: SessionMachine) => void;
  readonly machineOptions: SessionMachineOptions;
  readonly engine: Engine;
  readonly files: SnapshotFiles;
  readonly keeper: StateKeeper;
  readonly raft: { readonly term: Term; readonly commitIndex: LogIndex };
  /** Finds a member that has the state, which need not be the leader. */
  readonly fetchState: (wanted: WantedState) => Promise<IncomingState>;
  /** Gives the core a snapshot that is durable here. */
  readonly step: (message: Message) => void;
  readonly report: Logger;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Fetches and installs a snapshot when this member lags too far for the log. The leader only announces that one is
 * needed. It may come from any member that is far enough, and is kept if the leader changes meanwhile.
 */
export class SnapshotReceiver {
  readonly #ports: SnapshotReceiverPorts;
  readonly #abort = new AbortController();
  /** The newest announcement to this node. */
  #announced: Message | undefined;
  /** Durable in a file, and not yet taken over by the core. */
  #held: SnapshotMeta | undefined;
  /** Completes the installation of `#held`, if that began during its transfer. */
  #completeHeld: (() => Promise<SessionMachine>) | undefined;
  /** Given to the core. */
  #stepped: LogIndex = 0;
  #isFetching = false;
  #isInstalling = false;

  constructor(ports: SnapshotReceiverPorts) {
    this.#ports = ports;
  }

  /** Why nothing may be read from the state here; undefined when all may. */
  get replacing(): Failure | undefined {
    if (this.#isInstalling) return installing;
    return this.#ports.machine().restores.refusal;
  }

  /** A leader says that this node needs a state. */
  onAnnounced(message: Message): void {
    const { raft, machine, step } = this.#ports;
    const { snapshot, from } = message;
    if (snapshot === undefined || message.term < raft.term || this.#abort.signal.aborted) return;
    this.#announced = message;
    if (snapshot.index <= raft.commitIndex) step(message);
    else if (raft.commitIndex >= this.#stepped && machine().appliedIndex < this.#stepped) return;
    else if (this.#held !== undefined && this.#held.index > raft.commitIndex) this.#step(this.#held);
    else if (!this.#isFetching) void this.#fetch(snapshot.index, from);
  }

  /** The log begins anew after this snapshot: the state machine becomes what its file holds. */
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
  }

  stop(): void {
    this.#abort.abort();
  }

  async #fetch(indexMin: LogIndex, lead: NodeId): Promise<void> {
    const { fetchState, files, keeper, machine, report, onFatal } = this.#ports;
    const { signal } = this.#abort;
    this.#isFetching = true;
    try {
      const { meta, chunks } = await fetchState({ indexMin, lead, signal });
      // The file is not compressed, because a later checkpoint removes it.
      if (machine().appliedIndex > 0) await files.keep(meta, chunks, noCompression);
      // A new member has no state to preserve, so it fills its engine while it receives.
      else this.#completeHeld = await keeper.exclusively(() => this.#stage(files.tee(meta, chunks, noCompression)));
      this.#held = meta;
      if (!signal.aborted) this.#step(meta);
    } catch (error) {
      if (isRequestError(error) && error.code === 'UPGRADE_REQUIRED') onFatal(error);
      // The leader announces it again.
      else if (!signal.aborted) report('warn', 'failed to fetch a snapshot', { problem: problemOf(error) });
    } finally {
      this.#isFetching = false;
    }
  }

  #stage(chunks: AsyncIterable<Uint8Array>): Promise<() => Promise<SessionMachine>> {
    const { engine, machineOptions, onFatal } = this.#ports;
    // Clearing the engine has renewed this promise.
    return SessionMachine.stage(engine, chunks, machineOptions).finally(() => void engine.failed.then(onFatal));
  }

  /** In the name of the newest announcement: a core that has heard of a newer term takes none of an older one. */
  #step(held: SnapshotMeta): void {
    if (this.#announced === undefined) return;
    this.#stepped = held.index;
    this.#ports.step({ ...this.#announced, snapshot: held });
  }
}
