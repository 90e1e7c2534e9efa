import type { ApiError } from '../feeds/call-api.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { command } from './command.ts';
import { panel } from './panel.ts';

/** Shows why a request has failed, and the next step. */
export function refused({ message, hint, needsReadRole }: ApiError): Child {
  if (needsReadRole) return readRoleNeeded();
  return vnode(
    'div',
    { class: 'refused', role: 'alert' },
    vnode('p', {}, vnode('b', {}, message)),
    hint !== '' && vnode('p', {}, hint),
  );
}

/** A browser keeps its password until it closes, so a second token needs a private window. */
function readRoleNeeded(): Child {
  const steps =
    'It has the role monitor, which hides IDs and data. Create a token with the role read, or with the role app if you ' +
    'also want to log users out. Whoever has such a token can log in as any user, so give support staff the role helpdesk. ' +
    'Then open this page in a private window, and log in with that token as the password.';
  return panel(
    'Your token cannot see sessions',
    vnode(
      'div',
      { class: 'steps', role: 'status' },
      vnode('p', {}, steps),
      command('holdfast token create on-call --role read'),
    ),
  );
}
