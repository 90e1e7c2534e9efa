import { vnode } from '../markup/vnode.ts';
import type { Page } from './page.ts';

export const incompleteLinkPage: Page = {
  title: 'Incomplete link',
  draw: () => [
    vnode('h1', { tabindex: -1 }, 'This link works only in its own tab'),
    vnode(
      'p',
      {},
      'A session’s ID is a credential, so links omit IDs and their prefixes. ',
      vnode('a', { href: '#/sessions' }, 'Search for the user or the session'),
      '.',
    ),
  ],
};
