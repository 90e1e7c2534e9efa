import { exactTime, time } from '../markup/figures.ts';
import { type Child, piece } from '../markup/piece.ts';

/** The placeholder for an unknown value, which must never appear as 0. */
export const unknown: Child = piece(
  'span',
  { class: 'unknown' },
  piece('span', { 'aria-hidden': 'true' }, '–'),
  piece('span', { class: 'spoken' }, 'unknown'),
);

/** A short time with the exact time as a tooltip. In a list, only the first is a tab stop; arrow keys reach the rest. */
export function moment(atMs: number, nowMs: number, isFirst = true): Child {
  const datetime = new Date(atMs).toISOString();
  return piece('time', { datetime, 'data-hint': exactTime(atMs), tabindex: isFirst ? 0 : -1 }, time(atMs, nowMs));
}
