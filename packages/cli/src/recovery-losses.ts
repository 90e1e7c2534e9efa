/** Prints what `recover --until` and `recover --salvage` drop. IDs are quoted, so that each is unambiguous. */
import type { Losses } from '@holdfast/node/offline';
import { printable } from './format.ts';
import type { Output } from './output.ts';

type Line = readonly [name: string, value: string];
type Write = Losses['uncertainWrites'][number];
type Position = Losses['ranges'][number]['after'];

export function printLosses(output: Output, losses: Losses): void {
  const lines = [...logLines(losses), ...sessionLines(losses), ...otherLines(losses)];
  if (losses.backupsInDoubt) lines.push(['backups in doubt', 'restore --merge may decline even the newest backup']);
  if (lines.length === 0) lines.push(['dropped', 'nothing']);
  // Print row by row, because `output.fields` spreads its rows into `Math.max`, which fails for a very long list.
  const width = lines.reduce((widest, [name]) => Math.max(widest, name.length), 0);
  for (const [name, value] of lines) {
    // The quotes delimit IDs, so they are not escaped as in a table's cell. No value begins with a user's unquoted text.
    const shown = printable(value);
    output.fields([[output.isTTY ? name.padEnd(width) : name, { human: shown, plain: shown }]]);
  }
}

function logLines({ entries, logProblem }: Losses): Line[] {
  const lines: Line[] = logProblem === null ? [] : [['log problem', logProblem]];
  if (entries === null) {
    return logProblem === null ? [] : [...lines, ['dropped entries', 'all after the last entry, if there were any']];
  }
  return [
    ...lines,
    ['dropped entries', `${entries.firstIndex} to ${entries.lastIndex}`],
    ...entries.writes.map((write): Line => ['dropped write', describeWrite(write)]),
  ];
}

function sessionLines({ sessions, unidentifiedSessions, ranges }: Losses): Line[] {
  const count = sessions.length + unidentifiedSessions;
  if (count === 0) return [];
  return [
    [
      'dropped sessions',
      unidentifiedSessions === 0 ? `${count}` : `${count} (${unidentifiedSessions} with unknown IDs)`,
    ],
    ...sessions.map(({ id, problem }): Line => ['dropped session', `${quote(id)}: ${problem}`]),
    ...ranges.map(({ records, after, before }): Line => {
      const range = `after ${describePosition(after, 'the start')}, before ${describePosition(before, 'the end')}`;
      return ['unreadable range', `${records} records ${range}`];
    }),
  ];
}

function otherLines({ uncertainWrites, tombstones, systemRecords, unfinishedRestore, lostRestore }: Losses): Line[] {
  const lines = uncertainWrites.map((write): Line => ['uncertain write', describeWrite(write)]);
  if (tombstones > 0) lines.push(['dropped tombstones', `${tombstones}`]);
  if (systemRecords > 0) {
    const effect = 'a later retry may be applied twice, and a session may count as never read';
    lines.push(['dropped metadata', `${systemRecords} records of clients, events and read counts: ${effect}`]);
  }
  if (lostRestore) lines.push(['dropped restore', 'the sessions of a committed restore are lost: run it again']);
  else if (unfinishedRestore) lines.push(['dropped restore', 'a restore was unfinished: run it again']);
  return lines;
}

function describeWrite({ index, operation, ids, user, token }: Write): string {
  const names = [...ids, user, token].filter((name) => name !== undefined);
  return [`entry ${index}:`, operation, ...names.map(quote)].join(' ');
}

function describePosition(position: Position, otherwise: string): string {
  return position === null ? otherwise : `${quote(position.id)} in shard ${position.shard}`;
}

/** Quotes an ID, and escapes invisible characters such as a byte order mark. */
function quote(id: string): string {
  const escapeUnit = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify(id).replace(/\p{Cf}/gu, (invisible) => invisible.split('').map(escapeUnit).join(''));
}
