/** Command line of the traffic benchmark. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { commandIn } from '../../../e2e/src/cluster-process.ts';
import { valueSizeBytes } from '../../../e2e/src/workload.ts';
import { integer, names, number, UsageError } from '../arguments.ts';
import type { SystemName } from '../model.ts';
import { findProgram } from '../processes.ts';
import { type Row, rows, trafficSystems } from './rows.ts';

const routes = ['leader', 'follower', 'all'] as const;
const groups = [...new Set(rows.map(({ group }) => group))];

export interface Options {
  /** With `--rate` and `--round-trip` applied. */
  readonly rows: readonly Row[];
  readonly systems: readonly SystemName[];
  readonly otherClone: string | undefined;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly fsyncMs: number;
  readonly through: (typeof routes)[number];
  readonly valueBytes: number;
  readonly directory: string | undefined;
  readonly markdownFile: string | undefined;
  readonly help: boolean;
}

const namesIn = (group: string): string[] => rows.flatMap((row) => (row.group === group ? row.name : []));

export const usage = `usage: npm run bench:traffic -- [GROUP | ROW]... [options]

Prints progress on stderr and Markdown tables on stdout. Groups and their rows (default: all):

${groups.map((group) => `  ${group.padEnd(8)} ${namesIn(group).join(' ')}`).join('\n')}

  --beside DIR       also measure another built clone, as "other"
  --systems LIST     any of ${trafficSystems.join(',')} (default: all that are installed)
  --seconds N        per row and clone (default 4); half for latency rows and for peers.
                     A failover row kills N + 1 leaders
  --warm-up N        unmeasured seconds per row and clone (default 3); four times as many for the first
                     reads and the first writes of new servers
  --round-trip MS    added between members (default: 20 in the group latency, otherwise 0)
  --fsync MS         added to every fsync; needs strace (default 0)
  --rate N           requests per second, in an open loop (default: 200 in the groups latency and pages,
                     4000 for realistic, 1500 for proxy-1500, otherwise a closed loop)
  --through NODE     where clients and proxies connect: ${routes.join(', ')} (default leader)
  --value-size N     bytes per value, except in realistic (default ${valueSizeBytes})
  --directory DIR    parent of the servers' temporary data (default: the system's)
  --markdown FILE    also write the tables to FILE, without the other clone, for the docs
`;

const text = { type: 'string' } as const;

function parse(argv: readonly string[]) {
  try {
    return parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        beside: text,
        systems: text,
        seconds: text,
        'warm-up': text,
        'round-trip': text,
        fsync: text,
        rate: text,
        through: text,
        'value-size': text,
        directory: text,
        markdown: text,
        help: { type: 'boolean', short: 'h' },
      },
    });
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

/** @throws {UsageError} naming the option and what it takes */
export function parseOptions(argv: readonly string[]): Options {
  const { values, positionals } = parse(argv);
  const { beside, rate, 'round-trip': roundTrip } = values;
  const known = [...groups, ...rows.map(({ name }) => name)];
  const chosen = positionals.length === 0 ? groups : names('the benchmark', positionals.join(','), known);
  const overrides = {
    ...(rate === undefined ? {} : { perSecond: integer('--rate', rate, 1, 1_000_000) }),
    ...(roundTrip === undefined ? {} : { roundTripMs: integer('--round-trip', roundTrip, 0, 200) }),
  };
  const listed = values.systems === undefined ? undefined : names('--systems', values.systems, trafficSystems);
  if (beside === undefined && listed?.includes('other')) throw new UsageError('the system "other" needs --beside DIR');
  if (beside !== undefined && !existsSync(commandIn(beside)))
    throw new UsageError(`"${beside}" is not a clone of Holdfast`);
  const fsyncMs = integer('--fsync', values.fsync ?? '0', 0, 200);
  if (fsyncMs > 0 && findProgram('strace') === undefined) throw new UsageError('--fsync needs strace; install it');
  const through = routes.find((route) => route === (values.through ?? 'leader'));
  if (through === undefined) throw new UsageError(`--through takes ${routes.join(', ')}, not "${values.through}"`);
  return {
    rows: rows
      .filter(({ name, group }) => chosen.includes(name) || chosen.includes(group))
      .map((row) => ({ ...row, ...overrides })),
    systems: trafficSystems.filter((name) =>
      name === 'other' ? beside !== undefined : (listed?.includes(name) ?? true),
    ),
    otherClone: beside === undefined ? undefined : resolve(beside),
    seconds: integer('--seconds', values.seconds ?? '4', 1, 3_600),
    warmUpSeconds: number('--warm-up', values['warm-up'] ?? '3', 0, 600),
    fsyncMs,
    through,
    valueBytes: integer('--value-size', values['value-size'] ?? `${valueSizeBytes}`, 1, 16_384),
    directory: values.directory,
    markdownFile: values.markdown,
    help: values.help === true,
  };
}
