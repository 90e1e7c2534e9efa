import type { Fields } from '../../bytes/fields.ts';
import type { Packed } from '../../bytes/pack.ts';
import { integer, nested, type Part, request, response } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

export interface Stats {
  readonly totalSessions: number;
  readonly totalSizeBytes: number;
  /** The cluster's all-time count of fields that a save overwrote after another writer had changed them. */
  readonly conflictsTotal: number;
  readonly shardDistribution: Readonly<Record<string, number>>;
  readonly backendStats: Readonly<Record<string, number | string>>;
}

export const stats = query({
  type: 'stats',
  code: 68,
  access: 'monitor',
  keys: 'all',
  request: request<{ readonly type: 'stats' }>('stats', {}),
  answer: response<Stats>({
    totalSessions: integer,
    totalSizeBytes: integer,
    conflictsTotal: integer,
    shardDistribution: nested(pairs((value) => (Number.isSafeInteger(value) ? (value as number) : undefined))),
    backendStats: nested(
      pairs((value) => (typeof value === 'string' || typeof value === 'number' ? value : undefined)),
    ),
  }),
  isLinearizable: () => true,
});

/** An object encoded as alternating names and values. The names are untrusted, so `__proto__` is refused. */
function pairs<T extends Packed>(check: (value: unknown) => T | undefined): Part<Readonly<Record<string, T>>> {
  return {
    write: (object, to) => void to.push(...Object.entries(object).flat()),
    read(from: Fields) {
      const entries: [string, T][] = [];
      while (from.left > 0) {
        const name = from.text('a name');
        const value = check(from.any());
        if (name === '__proto__' || value === undefined) throw from.wrong(name, 'usable');
        entries.push([name, value]);
      }
      return Object.fromEntries(entries);
    },
  };
}
