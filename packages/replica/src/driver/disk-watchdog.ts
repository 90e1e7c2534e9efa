import type { Logger } from '@holdfast/base';
import { NONE, type RaftStatus, type RawNode } from '@holdfast/raft';
import { bestTransferTarget } from '../members/transfer-target.ts';
import type { Clock } from '../time/clock.ts';

/** The disk counts as hung once a log write takes this long. */
const DISK_STALL_MAX_MS = 2_000;
/** The leader steps down if its transfer takes this long, which is the default election timeout. */
const TRANSFER_TIMEOUT_MS = 500;
/** A gap between ticks counts as at most this long, so that a paused process is not mistaken for a hung disk. */
const TICK_GAP_MAX_MS = 200;

export interface DiskWatchdogPorts {
  readonly clock: Clock;
  readonly raft: Pick<RawNode, 'isLeader' | 'transferLeader' | 'stepDown'> & {
    status(): Pick<RaftStatus, 'id' | 'progress' | 'leadTransferee'>;
  };
  readonly report: Logger;
}

/**
 * Detects a hung disk. A leader with one would keep sending heartbeats and stall the cluster (hashicorp/raft#503). So
 * the leader transfers leadership to another voter, or else steps down. The node does not campaign while its disk
 * hangs, and resumes automatically when the disk responds.
 */
export class DiskWatchdog {
  readonly #ports: DiskWatchdogPorts;
  /** The start times of unfinished log writes, oldest first, on the `#runMs` clock, which skips process pauses. */
  readonly #startedAtMs: number[] = [];
  #runMs = 0;
  #tickedAtMs: number;
  #isHung = false;
  #handOverUntilMs: number | undefined;

  constructor(ports: DiskWatchdogPorts) {
    this.#ports = ports;
    this.#tickedAtMs = ports.clock.monotonicMs();
  }

  get isHung(): boolean {
    return this.#isHung;
  }

  /** Call when a log write starts. Writes complete in order. */
  onAppend(): void {
    this.#startedAtMs.push(this.#runMsAt(this.#ports.clock.monotonicMs()));
  }

  onAppended(): void {
    this.#startedAtMs.shift();
    if (this.#isHung) this.#check();
  }

  /** Called several times a second. */
  onTick(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    this.#runMs = this.#runMsAt(nowMs);
    this.#tickedAtMs = nowMs;
    this.#check();
    if (this.#isHung && this.#ports.raft.isLeader) this.#giveUpLeadership();
    else this.#handOverUntilMs = undefined;
  }

  #runMsAt(nowMs: number): number {
    return this.#runMs + Math.min(nowMs - this.#tickedAtMs, TICK_GAP_MAX_MS);
  }

  #check(): void {
    const oldest = this.#startedAtMs[0];
    const isHung = oldest !== undefined && this.#runMs - oldest >= DISK_STALL_MAX_MS;
    if (isHung === this.#isHung) return;
    this.#isHung = isHung;
    const { report, raft } = this.#ports;
    if (isHung) {
      const fields = { waitingMs: Math.round(this.#runMs - (oldest ?? 0)), isLeader: raft.isLeader };
      report(
        'warn',
        'the log disk is unresponsive; this node will not act as leader or start elections until it recovers',
        fields,
      );
    } else {
      report('info', 'the log disk is responding again');
    }
  }

  #giveUpLeadership(): void {
    const { raft, report } = this.#ports;
    const status = raft.status();
    const hasOthers = [...status.progress].some(([id, { isLearner }]) => id !== status.id && !isLearner);
    if (!hasOthers) return;
    this.#handOverUntilMs ??= this.#runMs + TRANSFER_TIMEOUT_MS;
    if (this.#runMs >= this.#handOverUntilMs) {
      report('warn', 'leadership transfer timed out: stepping down');
      raft.stepDown();
      return;
    }
    const transferee = status.leadTransferee === NONE ? bestTransferTarget(status) : undefined;
    if (transferee !== undefined) raft.transferLeader(transferee);
  }
}
