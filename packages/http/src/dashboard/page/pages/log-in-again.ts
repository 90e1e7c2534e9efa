import { button, vnode } from '../markup/vnode.ts';
import type { Page } from './page.ts';

const NOTE = 'It has been revoked, or has expired. Log in with any user name, and a valid token as the password.';

/** Replaces every page once the node has refused the token. */
export const logInAgainPage: Page = {
  title: 'Log in again',
  draw: () => [
    vnode('h1', { tabindex: -1 }, 'Your token is no longer valid'),
    vnode('p', {}, NOTE),
    button('Log in again', () => location.reload(), { class: 'primary' }),
  ],
};
