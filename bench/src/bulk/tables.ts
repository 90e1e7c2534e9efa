/** This clone's results as Markdown, for the sizing and benchmark pages. */
import { markdownTable } from '../../../e2e/src/markdown-table.ts';
import { rounded } from '../report.ts';
import type { Metrics } from './scenario.ts';

/** Of filling a node, restarting it and copying its data. */
const sizingPaths: readonly Metrics['path'][] = ['load', 'crash', 'stop', 'start', 'backup', 'join', 'restore'];

function mebibytes(bytes: number | undefined): string {
  return bytes === undefined ? '' : `${rounded(bytes / 2 ** 20)} MiB`;
}

export function sizingTable(ours: readonly Metrics[], sessions: number): string {
  const of = (wanted: Metrics['path']) => ours.find(({ path }) => path === wanted);
  const peaks = ours.filter(({ path }) => sizingPaths.includes(path)).map(({ memoryBytes }) => memoryBytes);
  return markdownTable(
    [
      ['sessions', sessions.toLocaleString('en-US')],
      ['peak memory', mebibytes(Math.max(0, ...peaks))],
      ['memory after a clean start', mebibytes(of('start')?.memoryBytes)],
      ['disk', mebibytes(of('start')?.diskBytes)],
      ['full backup', mebibytes(of('backup')?.diskBytes)],
    ],
    1,
  );
}

export function timesTable(ours: readonly Metrics[], redis: readonly Metrics[]): string {
  const lines = ours
    .filter(({ path }) => path !== 'load')
    .map(({ path, seconds, waits }) => [
      `\`${path}\``,
      rounded(seconds),
      rounded(redis.find((theirs) => theirs.path === path)?.seconds ?? Number.NaN),
      rounded(waits === undefined ? Number.NaN : Math.max(waits.readMs, waits.writeMs)),
    ]);
  return markdownTable([['path', 'Holdfast, s', 'Redis, s', 'longest wait of a request, ms'], ...lines], 1);
}
