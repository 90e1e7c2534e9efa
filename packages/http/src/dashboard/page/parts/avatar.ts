import { type Child, vnode } from '../markup/vnode.ts';

/** A user's initial, or `#` for a name without one, such as a number. */
export function avatar(user: string): Child {
  return vnode('span', { class: 'avatar', 'aria-hidden': 'true' }, /^\p{L}/u.exec(user)?.[0].toUpperCase() ?? '#');
}
