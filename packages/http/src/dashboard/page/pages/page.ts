import type { ClusterFeed } from '../feeds/cluster-feed.ts';
import type { Child } from '../markup/vnode.ts';

/** One view of the dashboard. `draw` is called again whenever the data or the UI state changes. */
export interface Page {
  readonly title: string;
  readonly draw: (feed: ClusterFeed) => readonly Child[];
  /** Stops the page's background work when the user navigates away. */
  readonly leave?: () => void;
}
