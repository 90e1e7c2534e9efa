import type { MemberPage } from '../feeds/sessions.ts';
import { many } from '../markup/format.ts';
import { visible } from '../markup/text.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { table } from './table.ts';

const CHARACTERS_MAX = 1_000;
const typeNames = { hash: 'Hash', set: 'Set', list: 'List', zset: 'Sorted set', stream: 'Stream' } as const;

/**
 * Shows one page of a collection.
 * @param offsets the start of each page up to this one. The Previous button needs them: large members shorten a page.
 */
export function members(
  { type, count, items, nextOffset }: MemberPage,
  offsets: readonly number[],
  show: (offsets: readonly number[]) => unknown,
): Child {
  const offset = offsets.at(-1) ?? 0;
  const range = items.length === 0 ? 'none on this page' : `showing ${offset + 1} to ${offset + items.length}`;
  const total = type === 'stream' ? many(count, 'entry', 'entries') : many(count, 'member');
  const columns = Object.keys(items[0] ?? {}).map((name) => ({
    name: name === 'id' ? 'ID' : name.charAt(0).toUpperCase() + name.slice(1),
    isNumeric: name === 'score',
  }));
  const rows = items.map((item, i) => ({ key: String(i), cells: Object.values(item).map(cellOf) }));
  return vnode(
    'div',
    { class: 'members' },
    vnode(
      'div',
      { class: 'above' },
      vnode('p', { role: 'status' }, `${typeNames[type]} of ${total}, ${range}`),
      vnode(
        'div',
        { class: 'buttons' },
        button('Previous', () => show(offsets.slice(0, -1)), { disabled: offset === 0 }),
        button('Next', () => show([...offsets, nextOffset ?? 0]), { disabled: nextOffset === null }),
      ),
    ),
    table('Members', columns, rows),
  );
}

/** Shows a value as JSON, to tell text from bytes. */
function cellOf(value: unknown): { readonly shown: string; readonly below: string | undefined } {
  const text = JSON.stringify(value);
  return {
    shown: visible(text.slice(0, CHARACTERS_MAX)),
    below: text.length > CHARACTERS_MAX ? `and ${many(text.length - CHARACTERS_MAX, 'more character')}` : undefined,
  };
}
