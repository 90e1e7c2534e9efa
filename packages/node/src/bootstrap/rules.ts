/**
 * The rules by which nodes started with the same `--join` and `--expect N` form one cluster.
 *
 * A node that has data resumes from it and skips these rules. An empty node polls all `--join` names repeatedly, and
 * decides from the responses of one round:
 *
 * 1. **A node is already a member**: join its cluster.
 * 2. **N empty nodes have found each other**: the node with the lowest peer ID proposes a cluster of exactly these N,
 *   and the others agree. Each persists its agreement before reporting it.
 * 3. **All N report the agreement**: become a member. All N vote from the first entry on, so no write depends on a
 *   single disk.
 * 4. **One of the N is gone**, was wiped, or has withdrawn: withdraw too. Enter another agreement only when none of the
 *   others still holds this one.
 *
 * Why no second cluster can form: a bootstrap needs the agreement of all N. N is a majority of the `--join` names, so
 * any two agreements share a node. By rule 4, that node enters the second agreement only once the first cannot
 * complete. If the first did complete, the node reports that it is a member, and rule 1 applies.
 *
 * A wiped node forgets its agreement, but gets a new identity, which no old agreement lists. If N equals the number of
 * names, a second cluster requires that every member has lost its disk.
 */
import type { Agreement, InitialMember } from '@holdfast/storage';

/** A node without data. */
export interface Candidate extends Omit<InitialMember, 'nodeId'> {
  /** The proposed cluster that this node has agreed to form. Null if it is free to agree to one. */
  readonly agreement: Agreement | null;
}

/** Another node's state: a member of a cluster, or empty. */
export type Neighbour = { readonly peerId: string; readonly clusterId: string } | Candidate;

/** The result of polling each `--join` address once. */
export interface Round {
  readonly self: Candidate;
  /** The other nodes, each listed once even if it has several names. */
  readonly others: readonly Neighbour[];
  /** Every `--join` address led to a distinct node, possibly this one. Any node that was not found is therefore gone. */
  readonly isComplete: boolean;
}

export type Step =
  /** Join an existing cluster. */
  | { readonly kind: 'join'; readonly clusterId: string }
  /** Become an initial member under this node's agreement. */
  | { readonly kind: 'found'; readonly agreement: Agreement }
  /** Persist this value as the node's agreement, then poll again. */
  | { readonly kind: 'promise'; readonly agreement: Agreement | null }
  | { readonly kind: 'wait' };

/** Initial members are numbered from 2. In all releases, ID 1 means a node that bootstrapped its cluster alone. */
const FIRST_ID = 2;

/** @param propose chooses the ID and shard count of a new cluster */
export function decide(
  { self, others, isComplete }: Round,
  expect: number,
  propose: () => Pick<Agreement, 'clusterId' | 'shards'>,
): Step {
  const { agreement } = self;
  const clusters = others.flatMap((other) => ('clusterId' in other ? [other.clusterId] : []));
  if (agreement !== null && clusters.includes(agreement.clusterId)) return { kind: 'found', agreement };
  const [clusterId] = clusters.sort();
  if (clusterId !== undefined) return { kind: 'join', clusterId };
  const candidates = others.filter((other) => 'nonce' in other);
  if (agreement === null) return whenFree(self, candidates, expect, propose);
  const partners = agreement.founders
    .filter((initialMember) => !isSame(initialMember, self))
    .map((initialMember) => positionOf(initialMember, agreement, candidates, isComplete));
  if (agreement.isWithdrawn) {
    const isOver = partners.every((position) => position !== 'agrees' && position !== 'silent');
    return isOver ? { kind: 'promise', agreement: null } : { kind: 'wait' };
  }
  if (partners.every((position) => position === 'agrees')) return { kind: 'found', agreement };
  if (!partners.includes('left')) return { kind: 'wait' };
  return { kind: 'promise', agreement: { ...agreement, isWithdrawn: true } };
}

function whenFree(
  self: Candidate,
  others: readonly Candidate[],
  expect: number,
  propose: () => Pick<Agreement, 'clusterId' | 'shards'>,
): Step {
  const [invitation] = others
    .flatMap(({ agreement }) => (agreement === null || agreement.isWithdrawn ? [] : [agreement]))
    .filter(({ founders: initialMembers }) => initialMembers.some((initialMember) => isSame(initialMember, self)))
    .sort((left, right) => (left.clusterId < right.clusterId ? -1 : 1));
  if (invitation !== undefined) return { kind: 'promise', agreement: invitation };
  const free = [self, ...others.filter(({ agreement }) => agreement === null)].sort(byKey);
  if (free.length < expect || free[0] !== self) return { kind: 'wait' };
  const initialMembers = free
    .slice(0, expect)
    .map(({ agreement: _, ...one }, index) => ({ nodeId: FIRST_ID + index, ...one }));
  return { kind: 'promise', agreement: { ...propose(), founders: initialMembers, isWithdrawn: false } };
}

/**
 * An initial member's position on the agreement. `left`: the member will never complete it. `open`: the member may not
 * have seen it yet. `silent`: the member did not respond.
 */
function positionOf(
  initialMember: InitialMember,
  { clusterId }: Agreement,
  candidates: readonly Candidate[],
  isComplete: boolean,
): 'agrees' | 'open' | 'left' | 'silent' {
  const found = candidates.find(({ peerId }) => peerId === initialMember.peerId);
  if (found === undefined) return isComplete ? 'left' : 'silent';
  if (!isSame(found, initialMember)) return 'left';
  if (found.agreement === null) return 'open';
  return found.agreement.clusterId === clusterId && !found.agreement.isWithdrawn ? 'agrees' : 'left';
}

/** A wiped node has a new nonce (its data directory's ID) and counts as a different node, even if it kept its peer ID. */
export function isSame(
  left: Pick<InitialMember, 'peerId' | 'nonce'>,
  right: Pick<InitialMember, 'peerId' | 'nonce'>,
): boolean {
  return left.peerId === right.peerId && left.nonce === right.nonce;
}

function byKey(left: Candidate, right: Candidate): number {
  return left.peerId < right.peerId ? -1 : 1;
}
