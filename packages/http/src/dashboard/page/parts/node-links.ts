import type { NodeOverview, Overview } from '@holdfast/protocol';
import { type Child, vnode } from '../markup/vnode.ts';

const loopback = /^(127\.[\d.]+|localhost|\[::1\]):/;

/** Returns the URL of another node's dashboard, or undefined if the URL is unknown or the node is down. */
export function dashboardUrl({ http, address, state }: NodeOverview): string | undefined {
  if (http === null || state === 'down') return undefined;
  // The node serves HTTP only on its own host's loopback address. A link would lead to the viewer's machine instead.
  if (loopback.test(http) && !loopback.test(address)) return undefined;
  // A wildcard listen address is replaced by the node's advertised host.
  const host = address.slice(0, address.lastIndexOf(':'));
  return `${location.protocol}//${http.replace(/^(0\.0\.0\.0|\[::\])(?=:)/, host)}/${location.hash}`;
}

/** Links to the other nodes' dashboards, for when this node's updates stop. */
export function otherDashboards(overview: Overview | undefined): Child {
  const others =
    overview?.nodes.filter((node) => node.name !== overview.toldBy && dashboardUrl(node) !== undefined) ?? [];
  if (others.length === 0) return null;
  const links = others.map((node) => vnode('a', { href: dashboardUrl(node) }, node.name));
  return vnode('p', { class: 'node-links' }, 'Open the dashboard on another node: ', ...links);
}
