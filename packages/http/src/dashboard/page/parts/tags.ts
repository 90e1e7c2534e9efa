import { type Child, vnode } from '../markup/vnode.ts';
import { listAddress } from '../pages/address.ts';

export function tags(all: readonly string[]): Child {
  return vnode('span', {}, ...all.map((tag) => vnode('a', { class: 'tag', href: listAddress({ tag }) }, tag)));
}
