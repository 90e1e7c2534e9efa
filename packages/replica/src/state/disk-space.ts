import type { Logger } from '@holdfast/base';
import type { DiskState } from '@holdfast/protocol';
import type { Ballast, Disk, Log } from '@holdfast/storage';
import type { Clock, Timer } from '../time/clock.ts';

const POLL_EVERY_MS = 500;
/** A low disk recovers only once this multiple of the reserve is free, so it does not flap with each log segment. */
const ENOUGH_FACTOR = 1.25;
/** The share of the reserve that no temporary file may take. */
const KEPT_RESERVE_SHARE = 0.25;
/** Tombstones are dropped when the disk is within this margin of being low, so that no write is refused meanwhile. */
export const DISK_MARGIN_BYTES = 64 * 1_048_576;

export interface DiskSpaceOptions {
  readonly disk: Disk;
  /** The data directory. */
  readonly directory: string;
  /** With less free space than this, the disk counts as low. */
  readonly reserveBytes: number;
  readonly ballast: Ballast;
}

export interface DiskSpacePorts {
  /** If undefined, space is assumed to suffice. */
  readonly watched: DiskSpaceOptions | undefined;
  readonly clock: Clock;
  readonly log: Pick<Log, 'noSpace' | 'makeSpare'>;
  /** The disk space needed to flush the applied changes to the storage engine. */
  readonly owedBytes: () => number;
  readonly report: Logger;
  /** Called after every poll that finds the disk low, or close to it, but not full. */
  readonly onLow: () => void;
  readonly onPoll: () => void;
}

/**
 * Polls this node's free disk space. Unless the leader and a majority of voters have enough, the cluster refuses new
 * data, to leave space for Raft's own state, deletions and expiry. If even the log runs out of space, a preallocated
 * ballast file is released.
 */
export class DiskSpace {
  /**
   * As of the last poll: what can be written before the disk is low, including the unflushed changes, and the size of
   * the volume's files without the ballast, which is infinite if unknown.
   */
  room: { readonly spareBytes: number; readonly usedBytes: number } | undefined;
  readonly #ports: DiskSpacePorts;
  #diskState: DiskState = 'ok';
  #freeBytes = Number.POSITIVE_INFINITY;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(ports: DiskSpacePorts) {
    this.#ports = ports;
  }

  get diskState(): DiskState {
    return this.#diskState;
  }

  /** Undefined before the first poll. */
  get freeBytes(): number | undefined {
    return Number.isFinite(this.#freeBytes) ? this.#freeBytes : undefined;
  }

  /** Whether `sizeBytes` would fit, according to the last poll. */
  hasSpaceFor(sizeBytes: number): boolean {
    return this.#freeBytes >= sizeBytes;
  }

  /** What a temporary file may take, according to the last poll. The rest is left for the log and the storage engine. */
  get temporaryBytesMax(): number {
    const { watched, owedBytes } = this.#ports;
    return this.#freeBytes - owedBytes() - (watched?.reserveBytes ?? 0) * KEPT_RESERVE_SHARE;
  }

  start(): void {
    const { watched } = this.#ports;
    if (this.#isStopped || watched === undefined) return;
    void this.#poll(watched).finally(() => {
      if (!this.#isStopped) this.#timer = this.#ports.clock.after(POLL_EVERY_MS, () => this.start());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #poll({ disk, directory, ballast, reserveBytes }: DiskSpaceOptions): Promise<void> {
    const { log, owedBytes, onLow, onPoll, report } = this.#ports;
    try {
      if (log.noSpace !== undefined) {
        await ballast.release();
        await log.makeSpare();
      }
      const { freeBytes, usedBytes = Number.POSITIVE_INFINITY } = await disk.space(directory);
      if (this.#isStopped) return;
      this.#freeBytes = freeBytes;
      const isFull = log.noSpace !== undefined;
      // Besides the reserve, the disk needs space for unflushed changes, and to recreate a released ballast.
      const enough = this.#diskState === 'ok' ? reserveBytes : reserveBytes * ENOUGH_FACTOR;
      const unflushedBytes = owedBytes();
      const neededBytes = enough + (ballast.isHeld ? 0 : ballast.sizeBytes) + unflushedBytes;
      this.room = {
        spareBytes: freeBytes - neededBytes + unflushedBytes,
        usedBytes: usedBytes - (ballast.isHeld ? ballast.sizeBytes : 0),
      };
      const info = { directory, freeBytes, neededBytes, reserveBytes, unflushedBytes };
      this.#note(isFull ? 'full' : freeBytes < neededBytes ? 'low' : 'ok', info);
      if (this.#diskState === 'ok' && !ballast.isHeld) await ballast.hold();
    } catch (error) {
      report('debug', 'failed to determine free disk space', { problem: String(error) });
    }
    if (this.#isStopped) return;
    // The log that is kept for backups and followers must give way before writes are refused.
    const isScarce = this.room !== undefined && this.room.spareBytes < 1.5 * Math.min(reserveBytes, DISK_MARGIN_BYTES);
    if (this.#diskState === 'low' || (isScarce && this.#diskState === 'ok')) onLow();
    onPoll();
  }

  #note(diskState: DiskState, info: Readonly<Record<string, string | number>>): void {
    const { report } = this.#ports;
    if (diskState === this.#diskState) return;
    this.#diskState = diskState;
    const fields = { event: 'disk', disk: diskState, ...info };
    if (diskState === 'ok') report('warn', 'the disk has free space again', fields);
    else if (diskState === 'low')
      report('warn', 'the disk is nearly full: free space must cover the reserve plus unflushed data', fields);
    else report('error', 'the disk is full: cannot allocate the next log file', fields);
  }
}
