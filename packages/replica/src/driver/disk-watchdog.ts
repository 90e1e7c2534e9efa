import type { Logger } from '@holdfast/base';
import { NONE, type RaftStatus, type RawNode } from '@holdfast/raft';
import { bestHeir } from '../members/heirs.ts';
import type { Clock } from '../time/clock.ts';

/** A write of the log that takes longer than this means that the disk hangs. */
const DISK_STALL_MAX_MS = 2_000;
/** A hand-over that did not succeed by then is given up: an election timeout. */
const HAND_OVER_MS = 500;
/** Time between two looks counts at most this much: a process that stood still says nothing about its disk. */
const LOOK_MAX_MS = 200;

export interface DiskWatchdogPorts {
  readonly clock: Clock;
  readonly raft: Pick<RawNode, 'isLeader' | 'transferLeader' | 'stepDown'> & {
    status(): Pick<RaftStatus, 'id' | 'progress' | 'leadTransferee'>;
  };
  readonly report: Logger;
}

/**
 * Notices a disk that neither fails nor answers. A leader with one would go on sending heartbeats, and the cluster
 * would wait for it (hashicorp/raft#503): it hands over to another voter, or else steps down, so that the others elect
 * one. While the disk hangs this node does not campaign. Once it answers all goes on by itself.
 */
export class DiskWatchdog {
  readonly #ports: DiskWatchdogPorts;
  /** When each write that is not done was handed in, oldest first, by the watchdog's own time. */
  readonly #startedAtMs: number[] = [];
  #runMs = 0;
  #lookedAtMs: number;
  #isHung = false;
  #handOverUntilMs: number | undefined;

  constructor(ports: DiskWatchdogPorts) {
    this.#ports = ports;
    this.#lookedAtMs = ports.clock.monotonicMs();
  }

  /** The oldest unfinished write of the log has taken too long. */
  get isHung(): boolean {
    return this.#isHung;
  }

  /** A write was handed to the log. Writes end in their order. */
  onAppend(): void {
    this.#startedAtMs.push(this.#runMsAt(this.#ports.clock.monotonicMs()));
  }

  onAppended(): void {
    this.#startedAtMs.shift();
    if (this.#isHung) this.#look();
  }

  /** Called several times a second. */
  onTick(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    this.#runMs = this.#runMsAt(nowMs);
    this.#lookedAtMs = nowMs;
    this.#look();
    if (this.#isHung && this.#ports.raft.isLeader) this.#letOthersLead();
    else this.#handOverUntilMs = undefined;
  }

  #runMsAt(nowMs: number): number {
    return this.#runMs + Math.min(nowMs - this.#lookedAtMs, LOOK_MAX_MS);
  }

  #look(): void {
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

  #letOthersLead(): void {
    const { raft, report } = this.#ports;
    const status = raft.status();
    const hasOthers = [...status.progress].some(([id, { isLearner }]) => id !== status.id && !isLearner);
    if (!hasOthers) return;
    this.#handOverUntilMs ??= this.#runMs + HAND_OVER_MS;
    if (this.#runMs >= this.#handOverUntilMs) {
      report('warn', 'leadership transfer timed out: stepping down');
      raft.stepDown();
      return;
    }
    const heir = status.leadTransferee === NONE ? bestHeir(status) : undefined;
    if (heir !== undefined) raft.transferLeader(heir);
  }
}
