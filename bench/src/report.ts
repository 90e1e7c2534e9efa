/** Prints measurements and ratios. */
import { cpus, totalmem } from 'node:os';
import type { Measurement, SystemName } from './model.ts';

const columns = [
  'system',
  'mode',
  'workload',
  'in flight',
  'ops/s',
  'p50 ms',
  'p99 ms',
  'p99.9 ms',
  'max ms',
  'server µs/op',
  'client µs/op',
];
const widths = [9, 10, 14, 9, 9, 9, 9, 9, 9, 13, 13];

export const tableHead = row(columns);

export function tableRow(measurement: Measurement): string {
  const { system, mode, workload, inFlight, operationsPerSecond, p50Ms, p99Ms, p999Ms, errors } = measurement;
  const line = row([
    system,
    mode,
    workload,
    `${inFlight}`,
    operationsPerSecond.toFixed(0),
    p50Ms.toFixed(2),
    p99Ms.toFixed(2),
    p999Ms.toFixed(2),
    measurement.maxMs.toFixed(0),
    measurement.serverCpuUs.toFixed(1),
    measurement.clientCpuUs.toFixed(1),
  ]);
  return errors === 0 ? line : `${line}  ${errors} errors, first: ${measurement.firstError}`;
}

/** Words to the left, figures to the right. */
function row(cells: readonly string[]): string {
  return cells
    .map((cell, index) => (index < 3 ? cell.padEnd(widths[index] ?? 0) : cell.padStart(widths[index] ?? 0)))
    .join(' ');
}

const figureNames = ['operationsPerSecond', 'p50Ms', 'p99Ms', 'p999Ms', 'maxMs', 'serverCpuUs', 'clientCpuUs'] as const;

/** Of each system and point, the median of each figure over the rounds (the lower one of two). */
export function mediansOf(measurements: readonly Measurement[]): Measurement[] {
  const points = new Map<string, Measurement[]>();
  for (const measurement of measurements) {
    const { system, mode, workload, inFlight } = measurement;
    const key = `${system} ${mode} ${workload} ${inFlight}`;
    points.set(key, [...(points.get(key) ?? []), measurement]);
  }
  return [...points.values()].flatMap((rounds) => {
    const point = rounds.find(({ errors }) => errors > 0) ?? rounds[0];
    if (point === undefined) return [];
    const medians = { ...point };
    for (const figure of figureNames) {
      medians[figure] = rounds.map((round) => round[figure]).sort((a, b) => a - b)[(rounds.length - 1) >> 1] ?? 0;
    }
    return medians;
  });
}

/** How many times a peer's figure ours is. */
export interface Ratio {
  readonly peer: SystemName;
  readonly mode: Measurement['mode'];
  readonly workload: Measurement['workload'];
  readonly inFlight: number;
  /** Our operations per second divided by the peer's. */
  readonly throughput: number;
  /** Our p99 divided by the peer's: under 1 is faster. */
  readonly p99: number;
  readonly p999: number;
  /** Our CPU of servers per operation divided by the peer's. */
  readonly serverCpu: number;
}

export function ratiosOf(measurements: readonly Measurement[]): Ratio[] {
  const ours = measurements.filter(({ system }) => system === 'holdfast');
  return ours.flatMap((mine) =>
    measurements
      .filter(
        (peer) =>
          peer.system !== 'holdfast' &&
          peer.mode === mine.mode &&
          peer.workload === mine.workload &&
          peer.inFlight === mine.inFlight,
      )
      .map((peer) => ({
        peer: peer.system,
        mode: mine.mode,
        workload: mine.workload,
        inFlight: mine.inFlight,
        throughput: mine.operationsPerSecond / peer.operationsPerSecond,
        p99: mine.p99Ms / peer.p99Ms,
        p999: mine.p999Ms / peer.p999Ms,
        serverCpu: mine.serverCpuUs / peer.serverCpuUs,
      })),
  );
}

export function ratioLine(ratio: Ratio): string {
  const { peer, mode, workload, inFlight, throughput, p99, p999, serverCpu } = ratio;
  // CPU comes first: drivers share the cores with the servers, so a slow driver lowers a peer's throughput.
  const figures = `${serverCpu.toFixed(2)} x server CPU, ${throughput.toFixed(2)} x ops/s, ${p99.toFixed(2)} x p99, ${p999.toFixed(2)} x p99.9`;
  return `holdfast / ${peer.padEnd(5)} ${mode.padEnd(10)} ${workload.padEnd(6)} ${`${inFlight}`.padStart(4)}   ${figures}`;
}

export function machineLine(): string {
  const memory = `${(totalmem() / 2 ** 30).toFixed(0)} GiB`;
  return `${cpus().length} x ${cpus()[0]?.model ?? 'CPU'}, ${memory}, Node ${process.version}`;
}

/** To three significant digits, but two decimals at most; empty if there is no figure. */
export function rounded(value: number): string {
  if (!Number.isFinite(value)) return '';
  return value < 100 ? value.toFixed(value < 10 ? 2 : 1) : Number(value.toPrecision(3)).toLocaleString('en-US');
}

/** The first line is the head. Columns after the first `textColumns` are aligned to the right. */
export function markdownTable([head = [], ...body]: readonly (readonly string[])[], textColumns: number): string {
  const widths = head.map((title, column) =>
    Math.max(3, title.length, ...body.map((line) => line[column]?.length ?? 0)),
  );
  const rule = widths.map((width, column) => (column < textColumns ? '-' : ':').padStart(width, '-'));
  const pad = (cell: string, column: number): string =>
    column < textColumns ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0);
  return [head, rule, ...body].map((line) => `| ${line.map(pad).join(' | ')} |`).join('\n');
}
