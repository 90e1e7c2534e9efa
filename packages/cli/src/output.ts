/** Results: tables for people, tab-separated lines for pipes, one document with `--json`. */

import { formatBytes, formatTime } from '@holdfast/base';
import { asTyped } from './command-name.ts';
import {
  escapeCell,
  escapeJsonCell,
  escapeUnicodeControls,
  formatRelative,
  printable,
  protectEscapes,
} from './format.ts';
import type { Io, SessionClient } from './io.ts';

/** A table cell, formatted for a terminal (`human`) and for a pipe (`plain`). */
export interface Cell {
  readonly human: string;
  readonly plain: string;
}

type Row = readonly Cell[];

const TABLE_ROWS = 10_000;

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

  /**
   * Prints one JSON document whose `items` arrive in pages, and holds one page at a time. If a page fails, the document
   * remains incomplete, so that no reader takes it for the whole list.
   * @param rest returns the other fields, once the last page has arrived
   */
  async streamDocument(pages: AsyncIterable<readonly object[]>, rest: () => object): Promise<void> {
    const { stdout } = this.#io;
    const json = (value: object) => escapeUnicodeControls(JSON.stringify(value, null, this.isTTY ? 2 : undefined));
    const [start, indent, end] = this.isTTY ? ['{\n  "items": [', '\n    ', '\n  ],'] : ['{"items":[', '', '],'];
    let hasItems = false;
    for await (const items of this.#paced(pages)) {
      if (items.length === 0) continue;
      const texts = items.map((item) => indent + json(item).replaceAll('\n', indent));
      stdout.write((hasItems ? ',' : start) + texts.join());
      hasItems = true;
    }
    this.line((hasItems ? '' : start) + end + json(rest()).slice(1));
  }

  /** Like `table`, for rows that arrive in pages. A terminal gets a long list as several tables, each with its own widths. */
  async streamTable(head: readonly string[], pages: AsyncIterable<readonly Row[]>): Promise<void> {
    const rows: Row[] = [];
    for await (const page of this.#paced(pages)) {
      for (const row of page) rows.push(row);
      if (!this.isTTY || rows.length >= TABLE_ROWS) this.table(head, rows.splice(0));
    }
    if (rows.length > 0) this.table(head, rows);
  }

  /** Asks for the next page only when the reader has taken the last one, and stops if the reader is gone. */
  async *#paced<Page>(pages: AsyncIterable<Page>): AsyncGenerator<Page> {
    for await (const page of pages) {
      yield page;
      await this.#io.stdout.caughtUp();
      if (this.#io.stdout.isGone) return;
    }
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
  table(head: readonly string[], rows: readonly Row[]): void {
    if (!this.isTTY) {
      if (rows.length > 0) this.line(rows.map((row) => row.map(({ plain }) => plain).join('\t')).join('\n'));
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
  const human = printable(protectEscapes(`${value}`));
  return { human, plain: escapeCell(human) };
}

/** A cell that a script can parse as JSON. */
export function jsonCell(value: unknown): Cell {
  const human = printable(`${JSON.stringify(value)}`);
  return { human, plain: escapeJsonCell(human) };
}

export function size(sizeBytes: number): Cell {
  return { human: formatBytes(sizeBytes), plain: `${sizeBytes}` };
}
