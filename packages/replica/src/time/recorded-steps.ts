import {
  decodeBatch,
  decodeBatchHeader,
  decodeCommandBody,
  operationCodes,
  sinceVersion,
  versionOfBatch,
} from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import { afterStep, type SessionMachine, stepBackOf, uncorrectedMs, type WallOffset } from '@holdfast/sessions';
import type { Log } from '@holdfast/storage';

const SLICE_BYTES = 1_048_576;
const readOperations: readonly number[] = [operationCodes['set-wall-offset'], operationCodes['set-version']];

/**
 * The wall clock jumps (steps) that the cluster has recorded. They are read from unapplied log entries as well as from
 * the state, because after a cluster restart a node may become leader before it has replayed its log. It would
 * otherwise count a jump as downtime.
 */
export class RecordedSteps {
  readonly #machine: () => SessionMachine;
  /** The latest log time (the leader's timestamp on entries) in the state or the log when this node started. */
  #stoppedAtMs: number;
  /** The index of the last `set-wall-offset` entry in the log when this node started. */
  #loggedIndex: LogIndex = 0;
  /** The state machine version at the end of the log when this node started. */
  #loggedVersion: number;
  #known: WallOffset = { wallOffsetMs: 0, stepBack: null };

  constructor(log: Log, machine: () => SessionMachine) {
    this.#machine = machine;
    const { version, appliedIndex, logTimeMs, wallOffsetMs, stepBack } = machine();
    this.#stoppedAtMs = logTimeMs;
    this.#loggedVersion = version;
    // State machine version 5 stores only the sum of the clock jumps, so find each jump in the applied entries.
    if (version === sinceVersion.wallOffset) this.#read(log, log.firstIndex(), Math.min(appliedIndex, log.lastIndex()));
    this.#known = { wallOffsetMs, stepBack: version < sinceVersion.stepBack ? this.#known.stepBack : stepBack };
    this.#read(log, appliedIndex + 1, log.lastIndex());
  }

  get stoppedAtMs(): number {
    return this.#stoppedAtMs;
  }

  /** Wall clock time minus log time. Undefined if the state machine version is too old to record this offset. */
  wallOffsetMs(): number | undefined {
    const machine = this.#machine();
    if (machine.appliedIndex < this.#loggedIndex) return this.#known.wallOffsetMs;
    return machine.version >= sinceVersion.wallOffset ? machine.wallOffsetMs : undefined;
  }

  /**
   * How much of a recent backward step of the wall clocks is still uncorrected, as of the last entry. For example, a
   * step of -60 s followed by one of +20 s leaves 40 s.
   */
  uncorrectedMs(): number {
    const { logTimeMs, stepBack } = this.#machine();
    const version = Math.max(this.#machine().version, this.#loggedVersion);
    const timeMs = Math.max(this.#stoppedAtMs, logTimeMs);
    const wallOffsetMs = this.wallOffsetMs() ?? 0;
    this.#known = afterStep(this.#known, wallOffsetMs, timeMs);
    const stored = { wallOffsetMs, stepBack: stepBackOf({ version, wallOffsetMs, stepBack }, timeMs) };
    return Math.max(uncorrectedMs(this.#known, timeMs), uncorrectedMs(stored, timeMs));
  }

  #read(log: Log, first: LogIndex, last: LogIndex): void {
    for (let next = first; next <= last;) {
      const entries = log.entries(next, last + 1, SLICE_BYTES) ?? [];
      if (entries.length === 0) break;
      next += entries.length;
      for (const { index, type, data } of entries) {
        if (type === 'EntryNormal' && data.length > 0) this.#readBatch(index, data);
      }
    }
  }

  #readBatch(index: LogIndex, data: Uint8Array): void {
    const version = versionOfBatch(data);
    // Skip an entry that is too new for this release. The error is reported when the entry is applied.
    if (version > this.#machine().versions.max) return;
    const { timeMs } = decodeBatchHeader(data);
    this.#stoppedAtMs = Math.max(this.#stoppedAtMs, timeMs);
    const maySwitch = this.#loggedVersion < sinceVersion.stepBack && index > this.#machine().appliedIndex;
    if (version < sinceVersion.wallOffset && !maySwitch) return;
    for (const { operationCode, body } of decodeBatch(data).commands) {
      if (!readOperations.includes(operationCode)) continue;
      const command = decodeCommandBody(operationCode, body);
      if (command.type === 'set-wall-offset') {
        this.#known = afterStep(this.#known, command.wallOffsetMs, timeMs);
        this.#loggedIndex = index;
      } else if (command.type === 'set-version' && command.version > this.#loggedVersion) {
        this.#known.stepBack = stepBackOf({ ...this.#known, version: this.#loggedVersion }, timeMs);
        this.#loggedVersion = command.version;
      }
    }
  }
}
