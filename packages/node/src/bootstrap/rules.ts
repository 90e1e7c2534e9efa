/**
 * How nodes that are started alike, with `--join` and `--expect N`, come to be one cluster. All rules are here.
 *
 * A node that has data goes on with it, and never gets here. One without asks all names again and again, and decides by
 * the answers of one round:
 *
 * 1. **Somebody is a member**: it joins that cluster.
 * 2. **N nodes without data have met**: the one with the lowest key proposes a cluster of exactly these N, and the others
 *    agree. Each writes its agreement down before it tells of it.
 * 3. **All N say that they agree**: it takes its place. All N vote from the first entry on, so there is no write that one
 *    disk could lose.
 * 4. **One of the N is gone**, its disk emptied, or has withdrawn: it withdraws, too, and is free for another agreement
 *    only when none of the others holds to this one any more.
 *
 * Why there is never a second cluster: whoever founds had the word of all N. N is more than half of the names, so two
 * agreements have a node in common. That one left the first agreement only when nobody could found it any more, or it is
 * a member, and says so. An emptied disk forgets an agreement, but it is another node then, which no old agreement names.
 * With N as many as there are names, a second cluster would take that every member has lost its disk.
 */
import type { Agreement, Founder } from '@holdfast/storage';

/** A node without data. */
export interface Candidate extends Omit<Founder, 'nodeId'> {
  /** Null: it is free. */
  readonly agreement: Agreement | null;
}

/** What was learnt of another node: of which cluster it is a member, or that it has no data. */
export type Neighbour = { readonly peerId: string; readonly clusterId: string } | Candidate;

/** What one question to each name has brought. */
export interface Round {
  readonly self: Candidate;
  /** Each once, whatever its names are, and without this node. */
  readonly others: readonly Neighbour[];
  /** Behind every name there was a node of its own, this one perhaps: who is not among them is nowhere. */
  readonly isComplete: boolean;
}

export type Step =
  /** Become a member of a cluster that is there. */
  | { readonly kind: 'join'; readonly clusterId: string }
  /** Take the place that the own agreement gives. */
  | { readonly kind: 'found'; readonly agreement: Agreement }
  /** Write this down instead of the own agreement, then ask again. */
  | { readonly kind: 'promise'; readonly agreement: Agreement | null }
  | { readonly kind: 'wait' };

/**
 * Ids begin at 2: node 1 is one that founded its cluster alone, for every version of the software.
 */
const FIRST_ID = 2;

/** @param propose makes the cluster that is proposed: its id and the number of its shards */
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
    .filter((founder) => !isSame(founder, self))
    .map((founder) => wordOf(founder, agreement, candidates, isComplete));
  if (agreement.isWithdrawn) {
    const isOver = partners.every((word) => word !== 'agrees' && word !== 'silent');
    return isOver ? { kind: 'promise', agreement: null } : { kind: 'wait' };
  }
  if (partners.every((word) => word === 'agrees')) return { kind: 'found', agreement };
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
    .filter(({ founders }) => founders.some((founder) => isSame(founder, self)))
    .sort((left, right) => (left.clusterId < right.clusterId ? -1 : 1));
  if (invitation !== undefined) return { kind: 'promise', agreement: invitation };
  const free = [self, ...others.filter(({ agreement }) => agreement === null)].sort(byKey);
  if (free.length < expect || free[0] !== self) return { kind: 'wait' };
  const founders = free
    .slice(0, expect)
    .map(({ agreement: _, ...one }, index) => ({ nodeId: FIRST_ID + index, ...one }));
  return { kind: 'promise', agreement: { ...propose(), founders, isWithdrawn: false } };
}

/**
 * How one of the founders stands to the agreement. `left`: it will never be founded with it; `open`: it has not heard of
 * it yet, perhaps; `silent`: it did not answer.
 */
function wordOf(
  founder: Founder,
  { clusterId }: Agreement,
  candidates: readonly Candidate[],
  isComplete: boolean,
): 'agrees' | 'open' | 'left' | 'silent' {
  const found = candidates.find(({ peerId }) => peerId === founder.peerId);
  if (found === undefined) return isComplete ? 'left' : 'silent';
  if (!isSame(found, founder)) return 'left';
  if (found.agreement === null) return 'open';
  return found.agreement.clusterId === clusterId && !found.agreement.isWithdrawn ? 'agrees' : 'left';
}

/** With its disk emptied a node is another one, though it may have its key still. */
export function isSame(left: Pick<Founder, 'peerId' | 'nonce'>, right: Pick<Founder, 'peerId' | 'nonce'>): boolean {
  return left.peerId === right.peerId && left.nonce === right.nonce;
}

function byKey(left: Candidate, right: Candidate): number {
  return left.peerId < right.peerId ? -1 : 1;
}
