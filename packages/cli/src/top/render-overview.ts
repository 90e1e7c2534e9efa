/** Renders the cluster overview as lines of text. */
import { formatBytes } from '@holdfast/base';
import type { Overview, Verdict } from '@holdfast/protocol';
import { printable } from '../format.ts';
import { findingLines } from '../verdict.ts';
import { count, nodeTable } from './columns.ts';

export interface Frame {
  readonly columns: number;
  /** Lines beyond this height are cut off. Default: no limit. */
  readonly rows?: number;
  readonly hasColours: boolean;
}

const colours = { good: 32, warning: 33, bad: 31 } as const;
/** The level is also spelled out, so that color is never the only cue. */
const words = { good: 'ok', warning: 'WARNING', bad: 'BAD' } as const;
const BARS = '▁▂▃▄▅▆▇█';
const HISTORY_WIDTH = 30;

export function renderOverview(overview: Overview, frame: Frame): readonly string[] {
  const { atMs, nodes, happened } = overview;
  const head = [
    ...verdictLines(overview.verdict, frame),
    '',
    ...metricLines(overview, frame),
    '',
    ...nodeTable(nodes, atMs, frame.columns).map((line) => cut(line, frame)),
  ];
  const events = happened.map(({ atMs: thenMs, kind, text, detail }) => {
    const more = detail === null ? '' : `  (${printable(detail)})`;
    return cut(`${clockTime(thenMs)}  ${printable(kind).padEnd(8)}  ${printable(text)}${more}`, frame);
  });
  const lines = events.length === 0 ? head : [...head, '', ...events];
  return frame.rows === undefined ? lines : lines.slice(0, frame.rows);
}

function verdictLines({ level, title, findings }: Verdict, frame: Frame): string[] {
  const said = cut(`${words[level]}  ${title}`, frame);
  return [
    frame.hasColours ? `\x1b[1;${colours[level]}m${said}\x1b[0m` : said,
    ...findingLines(findings).map((line) => cut(`  ${line}`, frame)),
  ];
}

function metricLines({ clusterId, toldBy, leader, term, atMs, ...cluster }: Overview, frame: Frame): string[] {
  const { sessions, sessionBytes, history } = cluster;
  const now = (samples: readonly (number | null)[]) => count(samples.at(-1) ?? null) ?? '-';
  const rows = [
    ['sessions', `${count(sessions)} (${formatBytes(sessionBytes)})`, history.sessions],
    ['reads/s', now(history.readsPerSecond), history.readsPerSecond],
    ['writes/s', now(history.writesPerSecond), history.writesPerSecond],
  ] as const;
  const width = Math.max(...rows.map(([, value]) => value.length));
  const where = `cluster ${printable(clusterId)}  via ${printable(toldBy)}  leader ${printable(leader ?? 'none')}`;
  return [
    cut(`${where}  term ${term}  ${clockTime(atMs)}`, frame),
    ...rows.map(([name, value, samples]) => cut(`${name.padEnd(8)}  ${value.padEnd(width)}  ${line(samples)}`, frame)),
  ];
}

/** Draws the latest samples as a sparkline, scaled from zero to their maximum. */
function line(samples: readonly (number | null)[]): string {
  const last = samples.slice(-HISTORY_WIDTH);
  const highest = Math.max(1, ...last.map((sample) => sample ?? 0));
  return last
    .map((sample) => (sample === null ? ' ' : (BARS[Math.floor((sample / highest) * (BARS.length - 1))] ?? ' ')))
    .join('');
}

function cut(text: string, { columns }: Frame): string {
  const characters = [...text];
  return characters.length <= columns ? text : `${characters.slice(0, columns - 1).join('')}…`;
}

/** Uses the local time zone. */
function clockTime(timeMs: number): string {
  return new Date(timeMs).toLocaleTimeString('en-GB');
}
