/** The table of nodes. On a narrow terminal, the least important columns are dropped. */
import { formatBytes } from '@holdfast/base';
import type { NodeOverview } from '@holdfast/protocol';
import { formatRelative, printable } from '../format.ts';

interface Column {
  readonly head: string;
  /** Columns with the lowest weight are dropped first. */
  readonly weight: number;
  readonly isText?: true;
  readonly cell: (node: NodeOverview, nowMs: number) => string | null;
}

const columns: readonly Column[] = [
  { head: 'NODE', weight: 20, isText: true, cell: ({ name }) => printable(name) },
  { head: 'ADDRESS', weight: 5, isText: true, cell: ({ address }) => printable(address) },
  { head: 'ROLE', weight: 18, isText: true, cell: ({ role }) => role },
  { head: 'STATE', weight: 19, isText: true, cell: stateOf },
  { head: 'LAG', weight: 17, cell: ({ behind }) => count(behind) },
  { head: 'READS/S', weight: 14, cell: ({ readsPerSecond }) => count(readsPerSecond) },
  { head: 'WRITES/S', weight: 15, cell: ({ writesPerSecond }) => count(writesPerSecond) },
  { head: 'READ P99', weight: 8, cell: ({ readP99Ms }) => milliseconds(readP99Ms) },
  { head: 'WRITE P99', weight: 9, cell: ({ writeP99Ms }) => milliseconds(writeP99Ms) },
  { head: 'FSYNC P99', weight: 13, cell: ({ fsyncP99Ms }) => milliseconds(fsyncP99Ms) },
  { head: 'RTT', weight: 10, cell: ({ roundTripMs }) => milliseconds(roundTripMs) },
  { head: 'CLOCK', weight: 6, cell: ({ clockOffsetMs }) => signed(clockOffsetMs) },
  { head: 'CLIENTS', weight: 7, cell: ({ clients }) => count(clients) },
  { head: 'MEMORY', weight: 12, cell: ({ memoryBytes }) => bytes(memoryBytes) },
  { head: 'DISK FREE', weight: 16, cell: ({ disk, diskFreeBytes }) => freeSpaceOf(disk, diskFreeBytes) },
  { head: 'VERSION', weight: 4, isText: true, cell: ({ version }) => (version === null ? null : printable(version)) },
  { head: 'BACKUP', weight: 11, isText: true, cell: backupOf },
];

/** Returns the header and rows, each at most `width` wide unless the name column alone is wider. */
export function nodeTable(nodes: readonly NodeOverview[], nowMs: number, width: number): readonly string[] {
  const filled = columns.map((column) => {
    const cells = nodes.map((node) => column.cell(node, nowMs));
    const size = Math.max(column.head.length, ...cells.map((cell) => cell?.length ?? 1));
    return { ...column, cells, size };
  });
  let shown = filled.filter(({ cells }) => cells.some((cell) => cell !== null));
  while (shown.length > 1 && widthOf(shown) > width) {
    const least = Math.min(...shown.map(({ weight }) => weight));
    shown = shown.filter(({ weight }) => weight !== least);
  }
  const line = (textOf: (column: (typeof shown)[number]) => string) =>
    shown
      .map((column) => (column.isText ? textOf(column).padEnd(column.size) : textOf(column).padStart(column.size)))
      .join('  ')
      .trimEnd();
  return [line(({ head }) => head), ...nodes.map((_, row) => line(({ cells }) => cells[row] ?? '-'))];
}

function widthOf(shown: readonly { readonly size: number }[]): number {
  return shown.reduce((width, { size }) => width + size + 2, -2);
}

export function count(value: number | null): string | null {
  return value === null ? null : value.toLocaleString('en-US');
}

function milliseconds(valueMs: number | null): string | null {
  return valueMs === null ? null : `${valueMs < 10 ? valueMs.toFixed(1) : Math.round(valueMs)} ms`;
}

function signed(valueMs: number | null): string | null {
  if (valueMs === null) return null;
  const rounded = Math.round(valueMs);
  return `${rounded > 0 ? '+' : ''}${rounded === 0 ? 0 : rounded} ms`;
}

function bytes(sizeBytes: number | null): string | null {
  return sizeBytes === null ? null : formatBytes(sizeBytes);
}

function stateOf({ state, downSinceMs }: NodeOverview, nowMs: number): string {
  return state === 'down' && downSinceMs !== null ? `DOWN ${formatRelative(downSinceMs, nowMs)}` : state;
}

function freeSpaceOf(disk: NodeOverview['disk'], freeBytes: number | null): string | null {
  const said = disk === null || disk === 'ok' ? null : disk.toUpperCase();
  const parts = [bytes(freeBytes), said].filter((part) => part !== null);
  return parts.length === 0 ? disk : parts.join(' ');
}

function backupOf({ backupAtMs, backupProblem }: NodeOverview, nowMs: number): string | null {
  if (backupProblem !== null) return 'FAILED';
  return backupAtMs === null ? null : formatRelative(backupAtMs, nowMs);
}
