import type { ClusterFeed } from '../feeds/cluster-feed.ts';
import type { Child } from '../markup/vnode.ts';

/** One view of the dashboard. `draw` is called again after every change. */
export interface Page {
  readonly title: string;
  readonly draw: (feed: ClusterFeed) => readonly Child[];
  /** Stops the page's background work when the user navigates away. */
  readonly leave?: () => void;
}
