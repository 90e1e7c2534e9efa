import { Threshold } from '@holdfast/base';
import { type Answers, type BackupCursor, type FailureReason, invalid, limits, RequestError } from '@holdfast/protocol';
import { type LogEntry, logRangeChunks, type SessionMachine, type StateInfo } from '@holdfast/sessions';
import { awaitedLater } from '@holdfast/storage';
import type { Clock, Timer } from '../time/clock.ts';
import { AppliedLog, type AppliedLogPorts, gap, type LogPosition } from './applied-log.ts';

/** Limits concurrent backups. A full backup holds a view of the engine, which retains data deleted in the meantime. */
const openMax = new Threshold('replica.openBackupsMax', 4, [1, 2]);
/** A backup that is not read for this long is closed. */
const idleMs = new Threshold('replica.backupIdleMs', 60_000, [3_000, 8_000]);

interface OpenBackup {
  readonly chunks: AsyncIterator<Uint8Array>;
  readonly release: () => Promise<void>;
  /** The number of chunks requested from the iterator. */
  count: number;
  /** The newest chunks by number, kept because retries repeat and reorder requests. Null marks the end of the backup. */
  readonly recent: Map<number, Promise<Uint8Array | null>>;
  timer: Timer;
}

/** One part of a backup: the full state, or an incremental range of the log. */
interface BackupPart {
  readonly position: LogPosition;
  readonly info: StateInfo;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly release: () => Promise<void>;
}

export interface BackupsPorts {
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly randomBytes: (count: number) => Uint8Array;
  readonly clusterId: string;
  readonly log: AppliedLogPorts['log'];
  readonly fetchEntries: AppliedLogPorts['fetchEntries'];
  readonly hashBytes: (bytes: Uint8Array, seed: number) => number;
  /** Whether this node uses encryption at rest. */
  readonly isSealed: boolean;
}

/** Backups that clients are reading from this node. */
export class Backups {
  readonly #ports: BackupsPorts;
  readonly #open = new Map<string, OpenBackup>();
  /** The number of backups that are opening or closing. They pin engine data too, so they count toward `openMax`. */
  #changing = 0;
  #isStopped = false;
  /** Reads log entries for incremental backups. Public because other members fetch entries from it too. */
  readonly appliedLog: AppliedLog;

  constructor(ports: BackupsPorts) {
    this.#ports = ports;
    this.appliedLog = new AppliedLog(ports);
  }

  get isActive(): boolean {
    return this.#open.size + this.#changing > 0;
  }

  /**
   * @param since where the previous part of the backup ends; null for a full backup
   * @throws {RequestError} OVERLOADED, NOT_READY, BACKUP_GAP
   */
  async begin(since: BackupCursor | null): Promise<Answers['backup-begin']> {
    if (openMax.isReachedBy(this.#open.size + this.#changing)) {
      throw new RequestError({
        code: 'OVERLOADED',
        problem: `this node has reached its limit of ${openMax.value} concurrent backups`,
      });
    }
    this.#changing += 1;
    try {
      const part = await (since === null ? this.#wholeState() : this.#logSince(since));
      if (!this.#isStopped) return this.#add(part);
      await part.release();
      throw new RequestError({ code: 'NOT_READY', problem: 'the node is stopping' });
    } finally {
      this.#changing -= 1;
    }
  }

  #add({ position, info, chunks, release }: BackupPart): Answers['backup-begin'] {
    const { randomBytes, clusterId, isSealed } = this.#ports;
    const backupId = Buffer.from(randomBytes(16)).toString('hex');
    this.#open.set(backupId, {
      chunks: chunks[Symbol.asyncIterator](),
      release,
      count: 0,
      recent: new Map(),
      timer: this.#closeLater(backupId),
    });
    const { version: machineVersion, wallOffsetMs, ...about } = info;
    const offset = wallOffsetMs !== 0 && { wallOffsetMs };
    return { backupId, clusterId, ...position, machineVersion, ...about, isSealed, ...offset };
  }

  async #wholeState(): Promise<BackupPart> {
    const { meta, about, chunks, release } = await this.#ports.machine().snapshotChunks({ withoutMembers: true });
    return { position: { index: meta.index, term: meta.term }, info: about, chunks, release };
  }

  async #logSince(since: BackupCursor): Promise<BackupPart> {
    const { machine, hashBytes } = this.#ports;
    machine().restores.refuseWhileMoving();
    const { info, appliedIndex: index, appliedTerm: term } = machine();
    if (since.index > index)
      throw gap(`the cluster's log ends at entry ${index}, but the backup ends at entry ${since.index}`);
    if (since.machineVersion !== info.version) {
      throw gap(
        `the cluster uses state machine version ${info.version}, but the backup uses version ${since.machineVersion}`,
      );
    }
    const slices = this.appliedLog.read(since, index);
    // Read the first slice now, so that a gap is reported before the client writes anything.
    const first = await slices.next();
    const all = async function* (): AsyncGenerator<readonly LogEntry[]> {
      if (first.done === true) return;
      yield first.value;
      yield* slices;
    };
    const chunks = logRangeChunks(all(), info.version, hashBytes);
    return { position: { index, term }, info, chunks, release: () => Promise.resolve() };
  }

  /**
   * @throws {RequestError} VALIDATION if the backup is not open here, or the chunk is too old or too far ahead;
   *   BACKUP_GAP if no member supplies its entries
   */
  async read(backupId: string, number: number): Promise<Answers['backup-read']> {
    const backup = this.#open.get(backupId);
    if (backup === undefined) throw refused('this backup is not in progress on this node', 'backup-not-open');
    backup.timer.cancel();
    backup.timer = this.#closeLater(backupId);
    const { chunks, recent } = backup;
    for (; backup.count <= number && number < backup.count + limits.backupReadsMax; backup.count += 1) {
      // Chain each read to the previous one, so that an error fails all later reads too. An iterator that has thrown
      // reports `done` from then on, which would look like the end of a complete backup.
      const next = Promise.resolve(recent.get(backup.count - 1)).then(() => chunks.next());
      recent.set(backup.count, awaitedLater(next.then(({ done, value }) => (done === true ? null : value))));
      recent.delete(backup.count - limits.backupReadsMax);
    }
    const chunk = recent.get(number);
    if (chunk === undefined) throw refused(`backup chunk ${number} was requested out of order`);
    try {
      return { chunk: await chunk };
    } catch (error) {
      this.#discard(backupId);
      throw error;
    }
  }

  async end(backupId: string): Promise<Answers['backup-end']> {
    const backup = this.#open.get(backupId);
    if (backup === undefined) return { ended: false };
    this.#open.delete(backupId);
    backup.timer.cancel();
    this.#changing += 1;
    try {
      await Promise.allSettled(backup.recent.values());
      await backup.chunks.return?.();
    } finally {
      this.#changing -= 1;
      await backup.release();
    }
    return { ended: true };
  }

  stop(): Promise<unknown> {
    this.#isStopped = true;
    return Promise.all([...this.#open.keys()].map((backupId) => this.end(backupId)));
  }

  #closeLater(backupId: string): Timer {
    return this.#ports.clock.after(idleMs.value, () => {
      idleMs.hits += 1;
      this.#discard(backupId);
    });
  }

  /** Ends a backup and ignores errors, since an unhandled rejection would stop the node. */
  #discard(backupId: string): void {
    this.end(backupId).catch(() => {});
  }
}

function refused(problem: string, reason?: FailureReason): RequestError {
  return invalid(problem, 'restart the backup', reason);
}
