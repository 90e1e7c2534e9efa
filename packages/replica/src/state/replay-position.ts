/**
 * Records which entry a replay is applying. A process that runs out of memory is killed without a chance to say where it
 * was, so the index is written to a file before each entry, and the next replay reports it.
 */
import type { Logger } from '@holdfast/base';
import type { LogIndex } from '@holdfast/raft';
import { type Disk, type DiskFile, readWholeFile } from '@holdfast/storage';
import { remedyFor } from './apply-failure.ts';

const FILE = 'replay-position';
const INDEX_DIGITS = 16;
const ENTRIES_PER_REPORT = 10_000;

export interface ReplayPositionPorts {
  readonly disk: Disk;
  /** The data directory. */
  readonly directory: string;
  readonly report?: Logger | undefined;
}

/** The file is only a diagnostic: it is not synced, and failures to write it are ignored. */
export class ReplayPosition {
  readonly #ports: ReplayPositionPorts;
  readonly #lastIndex: LogIndex;
  #file: DiskFile | undefined;

  private constructor(ports: ReplayPositionPorts, lastIndex: LogIndex, file: DiskFile | undefined) {
    this.#ports = ports;
    this.#lastIndex = lastIndex;
    this.#file = file;
  }

  /** Starts tracking a replay of the entries after `appliedIndex`, up to and including `lastIndex`. */
  static async open(ports: ReplayPositionPorts, appliedIndex: LogIndex, lastIndex: LogIndex): Promise<ReplayPosition> {
    const { disk, directory, report } = ports;
    const path = `${directory}/${FILE}`;
    const left = await readWholeFile(disk, path).catch(() => undefined);
    const index = Number(String.fromCharCode(...(left?.subarray(0, INDEX_DIGITS) ?? [])));
    if (index > appliedIndex && index <= lastIndex) {
      const advice = `If that repeats, give the process more memory; otherwise, ${remedyFor(index)}`;
      report?.('warn', `the previous process ended while it was replaying log entry ${index}. ${advice}`, { index });
    }
    report?.('info', 'replaying the log', { fromIndex: appliedIndex + 1, toIndex: lastIndex });
    return new ReplayPosition(ports, lastIndex, await disk.open(path, { create: true }).catch(() => undefined));
  }

  /** Call before an entry is applied. */
  enter(index: LogIndex): void {
    if (index > this.#lastIndex) return;
    if (index % ENTRIES_PER_REPORT === 0) {
      this.#ports.report?.('info', 'replaying the log', { fromIndex: index, toIndex: this.#lastIndex });
    }
    this.#write(index);
  }

  /** Call after an entry is applied. */
  leave(index: LogIndex): void {
    if (index === this.#lastIndex) void this.close();
    else if (index < this.#lastIndex) this.#write(0);
  }

  async close(): Promise<void> {
    const { disk, directory } = this.#ports;
    const file = this.#file;
    this.#write(0);
    this.#file = undefined;
    await file
      ?.close()
      .then(() => disk.remove(`${directory}/${FILE}`))
      .catch(() => {});
  }

  #write(index: LogIndex): void {
    if (this.#file === undefined) return;
    const digits = Uint8Array.from(`${index}`.padStart(INDEX_DIGITS, '0'), (digit) => digit.charCodeAt(0));
    try {
      this.#file.writeSync([digits], 0);
    } catch {
      // The disk may be full.
    }
  }
}
