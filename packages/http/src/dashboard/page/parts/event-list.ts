import type { ClusterEvent, NodeOverview, Overview } from '@holdfast/protocol';
import { duration, many } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { moment } from './exact.ts';
import { dashboardUrl } from './node-links.ts';

const LATEST = 3;

/** Lists cluster events, newest first. Older events are collapsed into one line. */
export function eventList(all: readonly ClusterEvent[], overview: Overview, nowMs: number): Child {
  const earlier = all.slice(LATEST);
  const summary = vnode('summary', {}, many(earlier.length, 'earlier event'));
  const folded = earlier.length > 0 && vnode('details', { class: 'earlier' }, summary, list(earlier, nowMs));
  const latest = all.length === 0 ? vnode('p', {}, 'No events.') : list(all.slice(0, LATEST), nowMs);
  return vnode('div', {}, latest, folded, seenSince(overview, nowMs));
}

/** A node keeps events only in memory. This says so, and names the node that has been running longest. */
function seenSince({ nodes, toldBy }: Overview, nowMs: number): Child {
  const startOf = (node: NodeOverview) => node.startedAtMs ?? Number.POSITIVE_INFINITY;
  const startedAtMs = nodes.find(({ name }) => name === toldBy)?.startedAtMs ?? null;
  const [oldest] = nodes
    .filter((node) => node.state === 'up' && startedAtMs !== null && startOf(node) < startedAtMs)
    .sort((left, right) => startOf(left) - startOf(right));
  return vnode(
    'p',
    { class: 'below seen-since' },
    `Seen by ${toldBy} since it started${startedAtMs === null ? '' : ` ${duration(nowMs - startedAtMs)} ago`}.`,
    ...(oldest === undefined ? [] : [' For earlier events, open the dashboard of ', linkTo(oldest), '.']),
  );
}

function linkTo(node: NodeOverview): Child {
  const href = dashboardUrl(node);
  return href === undefined ? node.name : vnode('a', { href }, node.name);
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
