/** Command line of `npm run bench:bulk`. */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { integer, names, UsageError } from '../arguments.ts';

const systemNames = ['holdfast', 'other', 'redis'] as const;
export type SystemName = (typeof systemNames)[number];

/** In the order in which they run. */
const paths = [
  'crash',
  'stop',
  'start',
  'backup',
  'join',
  'restore',
  'replace',
  'expiry',
  'reclaim',
  'merge',
  'flush',
] as const;
export type Path = (typeof paths)[number];

export interface Options {
  readonly sessions: number;
  readonly writes: number;
  readonly systems: readonly SystemName[];
  readonly paths: readonly Path[];
  readonly otherClone: string | undefined;
  readonly sessionMemory: string | undefined;
  readonly encryption: boolean;
  readonly reclaimSeconds: number;
  readonly directory: string | undefined;
  readonly profileDirectory: string | undefined;
  readonly jsonFile: string | undefined;
  readonly help: boolean;
}

export const usage = `usage: npm run bench:bulk -- [options]

  --sessions N           number of sessions (default 1000000)
  --writes N             writes per session (default 2)
  --beside DIR           also measure another built clone, as "other"
  --systems LIST         any of ${systemNames.join(',')} (default: all that are available)
  --paths LIST           any of ${paths.join(',')}
                         (default all; Redis skips replace, expiry, reclaim and merge)
  --session-memory SIZE  passed to every Holdfast node
  --encryption           encrypt Holdfast's data and backups
  --reclaim-seconds N    how long to wait for disk space after the expiry (default 600)
  --directory DIR        parent of the temporary data (default: the system's)
  --profile DIR          write CPU profiles of Holdfast's processes to DIR
  --json FILE            write all results to FILE
`;

/** @throws {UsageError} */
export function parseOptions(argv: readonly string[]): Options {
  const values = valuesOf(argv);
  const available = systemNames.filter((name) => name !== 'other' || values.beside !== undefined);
  const systems = values.systems === undefined ? available : names('--systems', values.systems, systemNames);
  if (systems.includes('other') && values.beside === undefined) {
    throw new UsageError('the system "other" needs --beside DIR');
  }
  const chosen = names('--paths', values.paths, paths);
  if (chosen.includes('reclaim') && !chosen.includes('expiry')) {
    throw new UsageError('the path "reclaim" needs the path "expiry"');
  }
  const absolute = (path: string | undefined) => (path === undefined ? undefined : resolve(path));
  return {
    sessions: integer('--sessions', values.sessions, 1, 100_000_000),
    writes: integer('--writes', values.writes, 1, 100),
    systems: systemNames.filter((name) => systems.includes(name)),
    paths: paths.filter((path) => chosen.includes(path)),
    otherClone: absolute(values.beside),
    sessionMemory: values['session-memory'],
    encryption: values.encryption,
    reclaimSeconds: integer('--reclaim-seconds', values['reclaim-seconds'], 1, 86_400),
    directory: absolute(values.directory),
    profileDirectory: absolute(values.profile),
    jsonFile: values.json,
    help: values.help,
  };
}

function valuesOf(argv: readonly string[]) {
  try {
    return parseArgs({
      args: [...argv],
      options: {
        sessions: { type: 'string', default: '1000000' },
        writes: { type: 'string', default: '2' },
        beside: { type: 'string' },
        systems: { type: 'string' },
        paths: { type: 'string', default: paths.join(',') },
        'session-memory': { type: 'string' },
        encryption: { type: 'boolean', default: false },
        'reclaim-seconds': { type: 'string', default: '600' },
        directory: { type: 'string' },
        profile: { type: 'string' },
        json: { type: 'string' },
        help: { type: 'boolean', short: 'h', default: false },
      },
    }).values;
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}
