/** Results: tables for people, tab-separated lines for pipes, one document with `--json`. */

import { formatBytes, formatTime } from '@holdfast/base';
import { asTyped } from './command-name.ts';
import { escapeUnicodeControls, formatRelative, printable } from './format.ts';
import type { Io, SessionClient } from './io.ts';

/** A table cell, formatted for a terminal (`human`) and for a pipe (`plain`). */
export interface Cell {
  readonly human: string;
  readonly plain: string;
}

/** The cluster's time, as nodes report it to the client. The local clock may be wrong. */
type ClusterClock = Pick<SessionClient, 'clusterNowMs' | 'wallOffsetMs'>;

export class Output {
  readonly #io: Io;
  readonly json: boolean;
  readonly #clock: ClusterClock | undefined;

  /** @param clock the clock that printed times refer to; default: the local clock */
  constructor(io: Io, json: boolean, clock?: ClusterClock) {
    this.#io = io;
    this.json = json;
    this.#clock = clock;
  }

  get isTTY(): boolean {
    return this.#io.stdout.isTTY;
  }

  /** One JSON document: indented for people, one line for programs. */
  document(value: unknown): void {
    this.line(escapeUnicodeControls(JSON.stringify(value, null, this.isTTY ? 2 : undefined)));
  }

  line(text: string): void {
    this.#io.stdout.write(`${text}\n`);
  }

  /** Prints bytes unchanged to a pipe or file, and as text with escaped control characters to a terminal. */
  bytes(bytes: Uint8Array): void {
    this.#io.stdout.write(this.isTTY ? new TextDecoder().decode(bytes).replace(/[^\t\n]+/g, printable) : bytes);
  }

  /** Prints a note for the user on stderr, apart from the result. */
  hint(text: string): void {
    this.#io.stderr.write(`${asTyped(text, this.#io.env)}\n`);
  }

  /** Prints an aligned table with a header on a terminal, and tab-separated lines without one in a pipe. */
  table(head: readonly string[], rows: readonly (readonly Cell[])[]): void {
    if (!this.isTTY) {
      for (const row of rows) this.line(row.map(({ plain }) => plain).join('\t'));
      return;
    }
    const cells = [head, ...rows.map((row) => row.map(({ human }) => human))];
    // Ignore very long cells, such as huge IDs, when sizing a column, so that other rows are not padded to match.
    const widthOf = (cell = '') => (cell.length > 512 ? 0 : cell.length);
    const widths = head.map((_, column) => Math.max(...cells.map((row) => widthOf(row[column]))));
    for (const row of cells) {
      this.line(
        row
          .map((cell, column) => cell.padEnd(widths[column] ?? 0))
          .join('  ')
          .trimEnd(),
      );
    }
  }

  /** Prints one name and value per line. */
  fields(rows: readonly (readonly [name: string, value: Cell])[]): void {
    const width = Math.max(...rows.map(([name]) => name.length));
    for (const [name, { human, plain }] of rows) {
      this.line(this.isTTY ? `${name.padEnd(width)}  ${human}` : `${name}\t${plain}`);
    }
  }

  /**
   * The nodes' wall clock time minus log time. Log time is the clock with which the leader stamps Raft entries, and
   * stored timestamps use it.
   */
  get wallOffsetMs(): number {
    return this.#clock?.wallOffsetMs() ?? 0;
  }

  /** The current wall clock time: the cluster's if known, and otherwise this machine's. */
  get nowMs(): number {
    return (this.#clock?.clusterNowMs() ?? this.#io.nowMs()) + this.wallOffsetMs;
  }

  /** Formats a session's or token's timestamp, converting it from log time to wall clock time. */
  logTime(timeMs: number | null): Cell {
    return this.time(timeMs === null ? null : timeMs + this.wallOffsetMs);
  }

  /** Formats a wall clock time. A terminal also shows its distance from now. */
  time(timeMs: number | null): Cell {
    if (timeMs === null) return { human: 'never', plain: '' };
    const plain = formatTime(timeMs);
    return { human: `${plain} (${formatRelative(timeMs, this.nowMs)})`, plain };
  }
}

export function text(value: string | number | null): Cell {
  if (value === null) return { human: '-', plain: '' };
  const safe = printable(`${value}`);
  return { human: safe, plain: safe };
}

export function size(sizeBytes: number): Cell {
  return { human: formatBytes(sizeBytes), plain: `${sizeBytes}` };
}
