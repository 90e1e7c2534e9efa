import type { Ending, History } from '../feeds/devices.ts';
import { exactTime, time } from '../markup/format.ts';
import { visible } from '../markup/text.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { placeOf } from './devices.ts';
import { moment } from './exact.ts';
import { type Row, table } from './table.ts';

const columns = ['Ended', 'Why', 'Device', 'Application', 'Started', 'Last used'].map((name) => ({ name }));

/** A user's ended sessions, and since when that list is complete. */
export function endings({ items, completeSince, cursor }: History, nowMs: number, showMore: () => unknown): Child {
  if (completeSince === null)
    return vnode('p', {}, 'This node keeps no history, because its --history-retention is 0.');
  const rows = items.map((ending, at) => rowOf(ending, at, nowMs));
  return vnode(
    'div',
    { class: 'endings' },
    items.length === 0 ? vnode('p', {}, 'No ended sessions are recorded.') : table('Ended sessions', columns, rows),
    cursor !== null && button('Show earlier', showMore),
    vnode('p', { class: 'below' }, 'The history is complete since ', moment(Date.parse(completeSince), nowMs), '.'),
  );
}

function rowOf(ending: Ending, at: number, nowMs: number): Row {
  const { endedAt, description, device, addresses, db, application, createdAt, lastAccessedAt } = ending;
  const when = (given: string | null): Row['cells'][number] =>
    given === null ? { shown: '' } : { shown: time(Date.parse(given), nowMs), hint: exactTime(Date.parse(given)) };
  return {
    key: `${at}`,
    cells: [
      when(endedAt),
      { shown: visible(description.charAt(0).toUpperCase() + description.slice(1)) },
      {
        shown: db === null ? '' : visible(device ?? 'Unnamed device'),
        below: visible(addresses.join(', ')) || undefined,
      },
      { shown: db || application !== null ? placeOf(ending) : '' },
      when(createdAt),
      when(lastAccessedAt),
    ],
  };
}
