import { exactTime, time } from '../markup/figures.ts';
import { type Child, piece } from '../markup/piece.ts';

/** The placeholder for an unknown value, which must never appear as 0. */
export const unknown: Child = piece(
  'span',
  { class: 'unknown' },
  piece('span', { 'aria-hidden': 'true' }, '–'),
  piece('span', { class: 'spoken' }, 'unknown'),
);

/** A point in time, short, with the exact one as a hint. In a list, the Tab key reaches the first and arrows the others. */
export function moment(atMs: number, nowMs: number, isFirst = true): Child {
  const datetime = new Date(atMs).toISOString();
  return piece('time', { datetime, 'data-hint': exactTime(atMs), tabindex: isFirst ? 0 : -1 }, time(atMs, nowMs));
}
