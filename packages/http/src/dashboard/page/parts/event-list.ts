import type { ClusterEvent } from '@holdfast/protocol';
import { many } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { moment } from './exact.ts';

const LATEST = 3;

/** Lists cluster events, newest first. Older events are collapsed into one line. */
export function eventList(all: readonly ClusterEvent[], nowMs: number): Child {
  if (all.length === 0) return vnode('p', {}, 'No events since this node started.');
  const earlier = all.slice(LATEST);
  const summary = vnode('summary', {}, many(earlier.length, 'earlier event'));
  const folded = earlier.length > 0 && vnode('details', { class: 'earlier' }, summary, list(earlier, nowMs));
  return vnode('div', {}, list(all.slice(0, LATEST), nowMs), folded);
}

function list(events: readonly ClusterEvent[], nowMs: number): Child {
  return vnode(
    'ol',
    { class: 'happened', 'data-arrows': true },
    ...events.map(({ atMs, kind, text, detail }, at) =>
      vnode(
        'li',
        { key: `${atMs} ${kind} ${text}` },
        moment(atMs, nowMs, at === 0),
        vnode('b', {}, kind),
        vnode('span', {}, text),
        vnode('span', { class: 'below' }, detail),
      ),
    ),
  );
}
