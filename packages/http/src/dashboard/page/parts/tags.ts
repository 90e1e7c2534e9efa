import { type Child, piece } from '../markup/piece.ts';
import { listAddress } from '../pages/address.ts';

/** Each tag links to the sessions that have it. */
export function tags(all: readonly string[]): Child {
  return piece('span', {}, ...all.map((tag) => piece('a', { class: 'tag', href: listAddress({ tag }) }, tag)));
}
