import { exactTime, relative, time } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';

/** The placeholder for an unknown value, which must never appear as 0. */
export const unknown: Child = vnode(
  'span',
  { class: 'unknown' },
  vnode('span', { 'aria-hidden': 'true' }, '–'),
  vnode('span', { class: 'spoken' }, 'unknown'),
);

/**
 * An abbreviated timestamp with the exact time as a tooltip. In a list, only the first timestamp is a tab stop; arrow
 * keys reach the rest.
 */
export function moment(atMs: number, nowMs: number, isFirst = true): Child {
  const datetime = new Date(atMs).toISOString();
  return vnode('time', { datetime, 'data-hint': exactTime(atMs), tabindex: isFirst ? 0 : -1 }, time(atMs, nowMs));
}

/** Like `moment`, as a distance from now. */
export function relativeMoment(atMs: number, nowMs: number, isFirst: boolean): Child {
  const attributes = { datetime: new Date(atMs).toISOString(), 'data-hint': exactTime(atMs) };
  return vnode('time', { ...attributes, tabindex: isFirst ? 0 : -1 }, relative(atMs, nowMs));
}
