import { type Child, vnode } from '../markup/vnode.ts';

export interface Column {
  readonly name: string;
  /** Numeric columns are right-aligned, so that their digits line up. */
  readonly isNumeric?: boolean;
}

export interface Row {
  readonly key: string;
  /** Sets `data-state` for styling, such as `down`. */
  readonly state?: string;
  /** One for each column. */
  readonly cells: readonly Cell[];
}

interface Cell {
  readonly shown: Child;
  /** A smaller second line. */
  readonly below?: Child | undefined;
  /** A tooltip, such as the exact value. */
  readonly hint?: string | undefined;
}

/** On a narrow screen, each row becomes a card whose values are labeled with their column names. */
export function table(label: string, columns: readonly Column[], rows: readonly Row[]): Child {
  // Only the first cell with a tooltip is a tab stop. Arrow keys reach the others.
  const first = rows.flatMap(({ cells }) => cells).find(({ hint }) => hint !== undefined);
  const heads = columns.map(({ name, isNumeric }) =>
    vnode('th', { role: 'columnheader', scope: 'col', class: isNumeric && 'figure' }, name),
  );
  const cellOf = (cell: Cell, at: number) => {
    const { name, isNumeric } = columns[at] ?? { name: '' };
    const reach = cell.hint === undefined ? undefined : cell === first ? 0 : -1;
    return vnode(
      'td',
      { role: 'gridcell', class: isNumeric && 'figure', 'data-name': name, 'data-hint': cell.hint, tabindex: reach },
      cell.shown,
      cell.below !== undefined && vnode('div', { class: 'below' }, cell.below),
    );
  };
  return vnode(
    'table',
    { role: 'grid', 'aria-label': label, 'data-arrows': true },
    vnode('thead', { role: 'rowgroup' }, vnode('tr', { role: 'row' }, ...heads)),
    vnode(
      'tbody',
      { role: 'rowgroup' },
      ...rows.map(({ key, state, cells }) =>
        vnode('tr', { role: 'row', key, 'data-state': state }, ...cells.map(cellOf)),
      ),
    ),
  );
}
