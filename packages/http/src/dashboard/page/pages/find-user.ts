import { vnode } from '../markup/vnode.ts';
import { sessionSearch } from '../parts/search-form.ts';
import type { Page } from './page.ts';

const NOTE = 'Enter a user to see their devices, to log them out, and to see why earlier logins ended.';

/** A helpdesk's Sessions page. It lists nobody. */
export function findUserPage(query: URLSearchParams): Page {
  return {
    title: 'Sessions',
    draw: () => [
      vnode('h1', { tabindex: -1 }, 'Sessions'),
      vnode('div', { class: 'panel' }, sessionSearch(query)),
      vnode('p', { class: 'below' }, NOTE),
    ],
  };
}
