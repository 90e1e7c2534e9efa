import type { Happening } from '@holdfast/protocol';
import { many } from '../markup/figures.ts';
import { type Child, piece } from '../markup/piece.ts';
import { moment } from './exact.ts';

const LATEST = 3;

/** Lists cluster events, newest first. Older events are collapsed into one line. */
export function happened(all: readonly Happening[], nowMs: number): Child {
  if (all.length === 0) return piece('p', {}, 'No events since this node started.');
  const earlier = all.slice(LATEST);
  const summary = piece('summary', {}, many(earlier.length, 'earlier event'));
  const folded = earlier.length > 0 && piece('details', { class: 'earlier' }, summary, list(earlier, nowMs));
  return piece('div', {}, list(all.slice(0, LATEST), nowMs), folded);
}

function list(events: readonly Happening[], nowMs: number): Child {
  return piece(
    'ol',
    { class: 'happened', 'data-arrows': true },
    ...events.map(({ atMs, kind, text, detail }, at) =>
      piece(
        'li',
        { key: `${atMs} ${kind} ${text}` },
        moment(atMs, nowMs, at === 0),
        piece('b', {}, kind),
        piece('span', {}, text),
        piece('span', { class: 'below' }, detail),
      ),
    ),
  );
}
