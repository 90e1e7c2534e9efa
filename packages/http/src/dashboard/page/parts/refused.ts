import type { ApiError } from '../feeds/call-api.ts';
import { type Child, vnode } from '../markup/vnode.ts';

export function refused({ message, hint }: ApiError): Child {
  return vnode(
    'div',
    { class: 'refused', role: 'alert' },
    vnode('p', {}, vnode('b', {}, message)),
    hint !== '' && vnode('p', {}, hint),
  );
}
