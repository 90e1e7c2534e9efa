import type { PolicyInfo } from '@holdfast/protocol';
import { count, duration } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { panel } from './panel.ts';
import { table } from './table.ts';

const columns = [
  { name: 'Pattern' },
  ...['Database', 'Keys stay deleted', 'Dropped writes', 'Last late drop'].map((name) => ({ name, isNumeric: true })),
];

export function policies(all: readonly PolicyInfo[]): Child {
  const rows = all.map(({ pattern, db, stayDeletedMs, droppedTotal, lateDropAgeMs }) => ({
    key: `${db} ${pattern}`,
    cells: [
      { shown: vnode('code', { class: 'id' }, pattern) },
      { shown: String(db) },
      { shown: duration(stayDeletedMs) },
      { shown: count(droppedTotal), hint: 'Writes that would have created a deleted key again' },
      {
        shown: lateDropAgeMs === null ? 'never' : `${duration(lateDropAgeMs)} ago`,
        hint: 'A write long after the deletion means that an application reuses IDs',
      },
    ],
  }));
  return rows.length > 0 && panel('Policies', table('Policies', columns, rows));
}
