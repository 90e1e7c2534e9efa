import type { Happening } from '@holdfast/protocol';
import { type Child, piece } from '../markup/piece.ts';
import { moment } from './exact.ts';

/** Newest first, as the node tells them. */
export function happened(all: readonly Happening[], nowMs: number): Child {
  if (all.length === 0) return piece('p', {}, 'No events since this node started.');
  return piece(
    'ol',
    { class: 'happened', 'data-arrows': true },
    ...all.map(({ atMs, kind, text, detail }, at) =>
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
