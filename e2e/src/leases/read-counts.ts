/** How many reads nodes have served under a lease, by their metrics. */
import assert from 'node:assert/strict';

export interface ReadCounts {
  readonly lease: number;
  readonly all: number;
}

/** Since the node's start. A release without the metric has no reads. */
export async function readCountsAt(origin: string, token?: string): Promise<ReadCounts> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const response = await fetch(new URL('/metrics', origin), { headers });
  const text = await response.text();
  assert.ok(response.ok, text);
  const countOf = (method: string): number =>
    Number(new RegExp(`^holdfast_linearizable_reads_total{method="${method}"} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
  return { lease: countOf('lease'), all: countOf('lease') + countOf('read_index') };
}

export function sumOf(counts: readonly ReadCounts[]): ReadCounts {
  return counts.reduce((sum, { lease, all }) => ({ lease: sum.lease + lease, all: sum.all + all }), {
    lease: 0,
    all: 0,
  });
}

/** Each node's reads between two counts. */
export function readsBetween(before: readonly ReadCounts[], after: readonly ReadCounts[]): ReadCounts[] {
  return after.map(({ lease, all }, at) => ({
    lease: lease - (before[at]?.lease ?? 0),
    all: all - (before[at]?.all ?? 0),
  }));
}

/** A run in which a node never used its lease shows nothing about it. @returns a summary */
export function assertLeaseReads(nodes: readonly ReadCounts[]): string {
  const { lease, all } = sumOf(nodes);
  const summary = `${lease} of ${all} reads were served under a lease, by node ${nodes.map((node) => node.lease).join(' + ')}`;
  assert.ok(
    nodes.every((node) => node.lease > 0),
    summary,
  );
  return summary;
}
