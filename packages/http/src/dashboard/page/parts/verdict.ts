import type { Overview } from '@holdfast/protocol';
import type { ClusterFeed } from '../feeds/cluster-feed.ts';
import { duration, many } from '../markup/format.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { command } from './command.ts';
import { otherDashboards } from './node-links.ts';
import { type Level, sign } from './sign.ts';

/** The health banner: a headline and its findings. */
export interface Banner {
  readonly level: Level;
  readonly title: string;
  readonly findings: readonly { readonly text: string; readonly command: string | null }[];
}

/** Returns a banner with the cluster's health. If updates have stopped, the banner says why instead. */
export function bannerOf(feed: ClusterFeed): Banner {
  const { overview, refusal, isOld } = feed;
  if (overview !== undefined && !isOld) return overview.verdict;
  if (overview === undefined && refusal === undefined) return { level: 'unknown', title: 'Connecting…', findings: [] };
  const [level, happens] = bannerByError[refusal?.code ?? 'TIMEOUT'] ?? ['bad', 'cannot report the cluster status'];
  const title = `${overview?.toldBy ?? 'This node'} ${happens}`;
  const stale = overview === undefined ? [] : [staleDataFinding(feed, overview)];
  if (refusal?.code === 'NO_QUORUM') return { level, title, findings: [unverifiedFinding, ...stale] };
  return { level, title, findings: overview === undefined ? [noDataFinding(feed)] : stale };
}

/** The overview itself needs no quorum, so NO_QUORUM always concerns the token. */
const unverifiedFinding = {
  text:
    'Until it can, it cannot verify your token. To see the cluster now, open this page in a private window, and log in ' +
    'with a monitor token or the root secret.',
  command: null,
};

/** The banner's level and wording when the request for the overview fails, by error code. */
const bannerByError: Readonly<Record<string, readonly [Level, string]>> = {
  NOT_READY: ['warning', 'is starting'],
  NO_QUORUM: ['bad', 'cannot reach a quorum'],
  TIMEOUT: ['bad', 'is not responding'],
  UNREACHABLE: ['bad', 'is not responding'],
};

function noDataFinding({ refusal }: ClusterFeed): Banner['findings'][number] {
  const why = [refusal?.message, refusal?.hint].filter((text) => text !== undefined && text !== '');
  return { text: `Cause: ${why.join('; ')}. Retrying every second.`, command: 'holdfast status' };
}

function staleDataFinding({ ageMs }: ClusterFeed, { nodes, toldBy, verdict }: Overview): Banner['findings'][number] {
  const others = nodes.filter(({ name }) => name !== toldBy).map(({ address }) => address);
  return {
    text: `The data below is ${duration(ageMs)} old. The last status was “${verdict.title}”. Retrying every second.`,
    command: others.length === 0 ? null : `holdfast status ${nodeOption(others)}`,
  };
}

export function verdict(feed: ClusterFeed, isWhole: boolean): Child {
  const { level, title, findings } = bannerOf(feed);
  if (!isWhole) {
    return vnode(
      'a',
      { class: 'verdict brief', 'data-level': level, href: '#/' },
      sign(level),
      vnode('span', {}, title),
    );
  }
  return vnode(
    'section',
    { class: 'verdict', 'data-level': level, 'aria-label': 'Cluster health' },
    sign(level),
    vnode(
      'div',
      {},
      vnode('h1', { tabindex: -1, 'aria-live': 'polite' }, title),
      feed.overview !== undefined && !feed.isOld && vnode('p', { class: 'below' }, statusLine(feed.overview)),
      vnode(
        'ul',
        {},
        ...findings.map(({ text, command: helps }, at) => {
          // If several findings suggest the same command, show it only beside the last.
          const isLast = findings.map((finding) => finding.command).lastIndexOf(helps) === at;
          return vnode(
            'li',
            {},
            vnode('p', {}, text),
            helps !== null && isLast && command(addressed(helps, feed.overview)),
          );
        }),
      ),
      feed.isOld && otherDashboards(feed.overview),
    ),
  );
}

/**
 * While any node is down, adds `--node` with the reachable nodes to a suggested command. By default, a command connects
 * to the local node, which may be down.
 */
function addressed(text: string, overview: Overview | undefined): string {
  const { nodes = [] } = overview ?? {};
  const up = nodes.filter(({ state }) => state === 'up').map(({ address }) => address);
  if (up.length === nodes.length || !/^holdfast (?!start|recover|.* --node )/.test(text)) return text;
  return text.replaceAll(/ && holdfast |$/g, (next) => ` ${nodeOption(up)}${next}`);
}

/** Builds the `--node` option, quoted if an address has shell metacharacters, such as the brackets of IPv6. */
function nodeOption(addresses: readonly string[]): string {
  const list = addresses.join(',');
  return `--node ${/^[\w.:,-]+$/.test(list) ? list : `'${list.replaceAll("'", "'\\''")}'`}`;
}

function statusLine({ leader, nodes, term }: Overview): string {
  const up = nodes.filter(({ state }) => state === 'up').length;
  return `${leader === null ? 'No leader' : `Leader ${leader}`}, term ${term}. ${up} of ${many(nodes.length, 'node')} up.`;
}
