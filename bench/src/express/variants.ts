/** The ways in which the Express benchmark's application keeps its sessions. */

export interface Variant {
  /** Also its path in the application, and the prefix of its keys. */
  readonly name: string;
  /** In Markdown. */
  readonly title: string;
  /** Whether the policy of its keys has `--touch-after 1%`. */
  readonly skipsRefreshes: boolean;
  /** The command that follows each save and each refresh. */
  readonly afterSave?: 'SESSION.SETUSER' | 'EXISTS';
  /** Sends a read in place of each refresh. No way of skipping refreshes can cost less. */
  readonly readsInstead?: boolean;
}

/** The first variant of a comparison is the base of its ratios. */
export const comparisons = {
  users: [
    { name: 'exists', title: '`EXISTS` after each save', skipsRefreshes: true, afterSave: 'EXISTS' },
    { name: 'setuser', title: '`SESSION.SETUSER` after each save', skipsRefreshes: true, afterSave: 'SESSION.SETUSER' },
  ],
  refreshes: [
    { name: 'write', title: 'without `--touch-after`', skipsRefreshes: false },
    { name: 'skip', title: 'with `--touch-after`', skipsRefreshes: true },
    { name: 'read', title: '`EXISTS` in place of each refresh', skipsRefreshes: true, readsInstead: true },
  ],
} as const satisfies Record<string, readonly Variant[]>;

export const variants: readonly Variant[] = Object.values(comparisons).flat();
