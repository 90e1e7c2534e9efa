import { Client } from '@holdfast/client';
import { until } from '../../../test-kit/src/waiting.ts';
import type { ClusterProcess, NodeProcess } from '../cluster-process.ts';

/** A busy follower is always a few entries behind. */
const LAG_MAX = 200;

export interface Settled {
  readonly leader: NodeProcess;
  readonly followers: readonly NodeProcess[];
  readonly term: number;
}

/** Waits until every node votes, follows the same leader and has caught up, so that the cluster can lose one again. */
export function settled({ nodes }: ClusterProcess, token?: string): Promise<Settled> {
  const statusOf = async ({ address }: NodeProcess) => {
    await using client = new Client({ nodes: address, ...(token !== undefined && { token }) });
    return await client.status().catch(() => undefined);
  };
  return until('the cluster has settled', async () => {
    const statuses = await Promise.all(nodes.map(statusOf));
    const leader = nodes.find(({ name }) => statuses.every((status) => status?.leader === name));
    const status = leader && statuses[nodes.indexOf(leader)];
    const voters = status?.nodes.filter(({ role }) => role === 'leader' || role === 'follower') ?? [];
    const isCurrent =
      voters.length === nodes.length &&
      voters.every(({ state, lag }) => state === 'up' && lag !== null && lag <= LAG_MAX);
    return (
      leader && status && isCurrent && { leader, followers: nodes.filter((node) => node !== leader), term: status.term }
    );
  });
}
