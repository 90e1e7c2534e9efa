/** Finds out which voters would keep serving if one node were stopped. */
import { type ClusterStatus, isRequestError, type NodeStatus, type Overview } from '@holdfast/protocol';
import type { SessionClient } from '../io.ts';
import { overviewOf } from '../verdict.ts';

/** The time that a voter gets to apply the entries committed before the survey. After that, it counts as lagging. */
const CATCH_UP_MS = 1_000;
const CATCH_UP_POLL_MS = 100;
/** How long to wait for gossip about a node that cannot be queried directly. Nodes gossip every two seconds. */
const GOSSIP_MS = 2_500;

/** `unconfirmed`: the node cannot be asked from here, but gossip says that it is ready. */
type Condition = 'ready' | 'unconfirmed' | 'drained' | 'lagging' | 'down';

export interface SurveyedNode extends NodeStatus {
  readonly condition: Condition;
}

export interface Survey {
  readonly leader: string | null;
  readonly target: SurveyedNode | undefined;
  readonly otherVoters: readonly SurveyedNode[];
  readonly voterCount: number;
}

export interface DrainPorts {
  /** Connected to any member. */
  readonly client: SessionClient;
  readonly connectTo: (address: string) => Promise<SessionClient>;
  readonly monotonicMs: () => number;
  readonly sleep: (durationMs: number) => Promise<void>;
}

/** Asks each voter directly, because only it knows for certain whether it is drained (marked as about to stop). */
export async function survey(ports: DrainPorts, targetPeerId: string): Promise<Survey> {
  const status = await statusOf(ports.client);
  const voters = status.nodes.filter(({ role }) => role === 'leader' || role === 'follower');
  const gossipedAtMs = ports.monotonicMs() + GOSSIP_MS;
  const examine = async (node: NodeStatus): Promise<SurveyedNode> => {
    // Skip nodes that are reported as down, except the one to drain: if it is in fact running, it needs draining.
    if (node.state === 'down' && node.peerId !== targetPeerId) return { ...node, condition: 'down' };
    const condition =
      (await queryDirectly(ports, node, status)) ?? (await queryByGossip(ports, node, status, gossipedAtMs));
    return { ...node, condition };
  };
  const nodes = await Promise.all(
    status.nodes.filter((node) => voters.includes(node) || node.peerId === targetPeerId).map(examine),
  );
  const target = nodes.find(({ peerId }) => peerId === targetPeerId);
  const otherVoters = nodes.filter((node) => node !== target);
  return { leader: status.leader, target, otherVoters, voterCount: voters.length };
}

/** Asks a node for its own condition. Returns undefined if it does not respond. */
async function queryDirectly(
  ports: DrainPorts,
  node: NodeStatus,
  before: ClusterStatus,
): Promise<Condition | undefined> {
  const client = await ports.connectTo(node.address);
  try {
    const overview = await overviewOf(client);
    if (overview?.toldBy !== node.name || overview.clusterId !== before.clusterId) return undefined;
    if (isDrained(node, overview)) return 'drained';
    const deadlineMs = ports.monotonicMs() + CATCH_UP_MS;
    while (progressOf(node, before, await statusOf(client)) !== 'ready') {
      if (ports.monotonicMs() >= deadlineMs) return 'lagging';
      await ports.sleep(CATCH_UP_POLL_MS);
    }
    return 'ready';
  } catch (error) {
    if (!isRequestError(error)) throw error;
    return undefined;
  } finally {
    await client.close();
  }
}

/** Infers a node's condition from gossip. An operator may reach only one node, for example through a forwarded port. */
async function queryByGossip(
  { client, monotonicMs, sleep }: DrainPorts,
  node: NodeStatus,
  before: ClusterStatus,
  gossipedAtMs: number,
): Promise<Condition> {
  let overview = await overviewOf(client);
  if (overview !== undefined && !isDrained(node, overview)) {
    await sleep(Math.max(0, gossipedAtMs - monotonicMs()));
    overview = await overviewOf(client);
  }
  if (overview !== undefined && isDrained(node, overview)) return 'drained';
  const progress = progressOf(node, before, await statusOf(client));
  return progress === 'ready' ? 'unconfirmed' : progress;
}

function progressOf({ peerId }: NodeStatus, before: ClusterStatus, now: ClusterStatus): Condition {
  const node = now.nodes.find((other) => other.peerId === peerId);
  if (node?.state !== 'up') return 'down';
  // Use the highest index known, because the node that reported the commit index may itself be behind.
  const committed = Math.max(before.commitIndex, ...before.nodes.map(({ appliedIndex }) => appliedIndex ?? 0));
  return now.leader !== null && (node.appliedIndex ?? 0) >= committed ? 'ready' : 'lagging';
}

/** Looks for the `node-drained` health finding, the only sign of a drain that every supported release reports. */
function isDrained({ name }: NodeStatus, { verdict }: Overview): boolean {
  return verdict.findings.some(({ code, text }) => code === 'node-drained' && text.startsWith(`${name} `));
}

function statusOf(client: SessionClient): Promise<ClusterStatus> {
  return client.execute<'status'>({ type: 'status' });
}
