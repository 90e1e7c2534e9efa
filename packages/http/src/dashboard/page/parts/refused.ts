import type { Refusal } from '../feeds/ask.ts';
import { type Child, piece } from '../markup/piece.ts';

/** Shows an error message and its hint. */
export function refused({ message, hint }: Refusal): Child {
  return piece(
    'div',
    { class: 'refused', role: 'alert' },
    piece('p', {}, piece('b', {}, message)),
    hint !== '' && piece('p', {}, hint),
  );
}
