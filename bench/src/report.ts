/** Prints measurements. */
import { cpus, totalmem } from 'node:os';
import type { Measurement } from './model.ts';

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

/** Aligns text left and numbers right. */
function row(cells: readonly string[]): string {
  return cells
    .map((cell, index) => (index < 3 ? cell.padEnd(widths[index] ?? 0) : cell.padStart(widths[index] ?? 0)))
    .join(' ');
}

export function machineLine(): string {
  const memory = `${(totalmem() / 2 ** 30).toFixed(0)} GiB`;
  return `${cpus().length} x ${cpus()[0]?.model ?? 'CPU'}, ${memory}, Node ${process.version}`;
}

/** To three significant digits, but two decimals at most; empty if there is no value. */
export function rounded(value: number): string {
  if (!Number.isFinite(value)) return '';
  return value < 100 ? value.toFixed(value < 10 ? 2 : 1) : Number(value.toPrecision(3)).toLocaleString('en-US');
}
