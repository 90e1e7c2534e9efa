import { type Child, vnode } from '../markup/vnode.ts';

export function panel(title: string, ...children: readonly Child[]): Child {
  return vnode('section', { class: 'panel' }, vnode('h2', {}, title), ...children);
}
