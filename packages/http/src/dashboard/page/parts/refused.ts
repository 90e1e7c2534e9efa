import type { ApiError } from '../feeds/ask.ts';
import { type Child, vnode } from '../markup/piece.ts';

/** Shows an error message and its hint. */
export function refused({ message, hint }: ApiError): Child {
  return vnode(
    'div',
    { class: 'refused', role: 'alert' },
    vnode('p', {}, vnode('b', {}, message)),
    hint !== '' && vnode('p', {}, hint),
  );
}
