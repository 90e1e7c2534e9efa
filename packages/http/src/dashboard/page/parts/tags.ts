import { visible } from '../markup/text.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { link, searchTarget } from '../pages/address.ts';

export function tags(all: readonly string[]): Child {
  return vnode(
    'span',
    {},
    ...all.map((tag) => link(searchTarget('sessions', { tag }), { class: 'tag' }, visible(tag))),
  );
}
