/** Scheduled backups. They run as a client outside the node's thread, and load the node like any other reader. */
import { setTimeout } from 'node:timers/promises';
import { formatTime } from '@holdfast/base';
import { type BackupStatus, invalid, isRequestError, isStalled, problemOf, STALLED_MS } from '@holdfast/protocol';
import { StorageError } from '@holdfast/storage';
import { graceMs, isBackupDue, isNotAhead } from './backup-duty.ts';
import type { BackupSeries, TakenInSeries } from './backup-series.ts';
import type { BackedUpNode, BackupClient, BackupLog } from './ports.ts';

const POLL_MS_MIN = 200;
const POLL_MS_MAX = 5_000;
/** How long `stop` waits for an aborted backup, which a hung disk or slow verification can delay. */
const STOP_MS_MAX = 1_000;
/** The minimum interval between progress reports to the node. */
const REPORT_EVERY_MS = 10_000;

export interface BackupSchedulePorts {
  readonly series: BackupSeries;
  readonly everyMs: number;
  readonly node: BackedUpNode;
  /** A client connected to `node`. */
  readonly client: BackupClient;
  readonly log: BackupLog;
  readonly nowMs: () => number;
}

/** Takes a backup whenever it is this node's turn, and reports the result in the log and in `status`. */
export class BackupSchedule {
  readonly #ports: BackupSchedulePorts;
  readonly #sinceMs: number;
  #status: BackupStatus = { timeMs: null, runningMs: null, problem: null, warning: null };
  /** The earliest time for a retry after a failure. */
  #notBeforeMs = 0;
  /** When its last attempt ended, if that left a problem or a warning. */
  #troubledAtMs: number | undefined;
  readonly #stopping = new AbortController();
  #running: Promise<void> = Promise.resolve();

  constructor(ports: BackupSchedulePorts) {
    if (!(ports.everyMs >= 0)) throw invalid(`everyMs is ${ports.everyMs}`, 'specify a number of milliseconds');
    this.#ports = ports;
    this.#sinceMs = ports.nowMs();
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Stops the schedule and aborts any backup in progress. A hung disk does not block shutdown. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#ports.client.close();
    await Promise.race([this.#running, setTimeout(STOP_MS_MAX, undefined, { ref: false })]);
  }

  async #run(): Promise<void> {
    const { series, everyMs, log } = this.#ports;
    try {
      this.#updateStatus({ timeMs: await series.newestMs() });
    } catch (error) {
      // Report an invalid setting at startup. If other nodes take every backup, it would otherwise go unnoticed. Ignore
      // other errors, which may be temporary.
      const problem = isRequestError(error) && error.code === 'VALIDATION' ? problemOf(error) : null;
      if (problem !== null) log('error', 'backup failed', { problem });
      this.#updateStatus({ problem });
    }
    const pollMs = Math.min(Math.max(everyMs / 10, POLL_MS_MIN), POLL_MS_MAX);
    while (await setTimeout(pollMs, true, { signal: this.#stopping.signal }).catch(() => false)) {
      if (await this.#isDue()) await this.#take();
    }
  }

  async #isDue(): Promise<boolean> {
    const { client, node, everyMs, nowMs, log } = this.#ports;
    const atMs = nowMs();
    if (atMs < this.#notBeforeMs && isNotAhead(this.#notBeforeMs, atMs)) return false;
    try {
      const status = await client.execute<'status'>({ type: 'status' });
      const duty = { peerId: node.peerId, everyMs, sinceMs: this.#sinceMs, nowMs: nowMs() };
      return isBackupDue(status, { ...duty, troubledAtMs: this.#troubledAtMs });
    } catch (error) {
      // This node cannot respond now, so another node will take the backup.
      log('debug', 'cannot determine whether a backup is due', { problem: problemOf(error) });
      return false;
    }
  }

  async #take(): Promise<void> {
    const { series, client, everyMs, nowMs, log } = this.#ports;
    const timeMs = nowMs();
    this.#updateStatus({ runningMs: timeMs });
    const watchdog = setInterval(() => this.#warnOfStall(), STALLED_MS).unref();
    try {
      this.#report(await series.take(client, () => this.#onProgress()));
      this.#updateStatus({ timeMs, runningMs: null, problem: null, warning: await series.warning() });
    } catch (error) {
      this.#notBeforeMs = nowMs() + graceMs(everyMs);
      // A locked directory is not a failure: another process is writing a backup there.
      const isTaken = error instanceof StorageError && error.code === 'DIRECTORY_LOCKED';
      if (isTaken || this.#stopping.signal.aborted) {
        this.#updateStatus({ runningMs: null });
        return;
      }
      const problem = problemOf(error);
      log('error', 'backup failed', { problem });
      this.#updateStatus({ runningMs: null, problem, warning: await series.warning() });
    } finally {
      clearInterval(watchdog);
      this.#troubledAtMs = (this.#status.problem ?? this.#status.warning) === null ? undefined : nowMs();
    }
  }

  #onProgress(): void {
    this.#stopping.signal.throwIfAborted();
    const nowMs = this.#ports.nowMs();
    if (Math.abs(nowMs - (this.#status.runningMs ?? 0)) >= REPORT_EVERY_MS) this.#updateStatus({ runningMs: nowMs });
  }

  #warnOfStall(): void {
    if (!isStalled(this.#status, this.#ports.nowMs())) return;
    const since = formatTime(this.#status.runningMs);
    this.#ports.log('error', 'backup stalled; another node will take the next one', { since });
  }

  #report({ path, link: part, holdProblem }: TakenInSeries): void {
    const { log } = this.#ports;
    const { number, kind, revision, sessions, bytes } = part;
    log('info', 'backup completed', { path, number, kind, revision, sessions, bytes });
    if (holdProblem === undefined) return;
    log('warn', 'the log for the next incremental backup might not be retained', { problem: holdProblem });
  }

  #updateStatus(changed: Partial<BackupStatus>): void {
    this.#status = { ...this.#status, ...changed };
    this.#ports.node.tellBackup(this.#status);
  }
}
