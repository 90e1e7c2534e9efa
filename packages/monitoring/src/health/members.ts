import { type Check, perNode, type TitledFinding, warning } from './check.ts';
import { isUp, isVoter, type JudgedCluster, type JudgedNode } from './cluster.ts';
import { duration, memberArgument, nameAndAddress } from './wording.ts';

/** A caught-up learner causes a warning after this long. Promotion normally takes under a second. */
const WAITS_TO_VOTE_AFTER_MS = 30_000;
const FALLS_BEHIND_AFTER_MS = 120_000;

export const members: Check = {
  name: 'members',
  summary({ nodes }) {
    const learners = nodes.filter(({ role }) => role === 'learner').length;
    return `${nodes.length - learners} voting, ${learners} non-voting`;
  },
  findings: (cluster) =>
    [stuck, lag, learner, drained].flatMap((rule) =>
      perNode(cluster.nodes.filter(isUp), (node) => rule(node, cluster)),
    ),
};

function stuck({ name, info }: JudgedNode): TitledFinding[] {
  if (info?.snapshotProblem === undefined) return [];
  const text = `${name} needs a snapshot, but has failed to fetch one: ${info.snapshotProblem}. Until it has, it does not count toward a quorum for writes. Check its disk space and network.`;
  return [warning('node-stuck', 'a node cannot catch up', text)];
}

function lag({ name, fallsBehindSinceMs: sinceMs }: JudgedNode, { atMs }: JudgedCluster): TitledFinding[] {
  if (sinceMs === null || atMs - sinceMs < FALLS_BEHIND_AFTER_MS) return [];
  const text = `Replication lag on ${name} has been growing for ${duration(atMs - sinceMs)}. Check its CPU, disk and network.`;
  return [warning('node-behind', 'a node is lagging', text)];
}

/**
 * Warns of a learner that awaits promotion. Promotion is automatic unless a voter of the same name is down: only an
 * operator knows whether the learner replaces that voter.
 */
function learner(node: JudgedNode, { atMs, nodes }: JudgedCluster): TitledFinding[] {
  if (node.role !== 'learner') return [];
  const problem = 'a learner is waiting for promotion';
  const namesake = nodes.find((other) => isVoter(other) && other.name === node.name && !isUp(other));
  if (namesake !== undefined) {
    const text = `Learner ${nameAndAddress(node)} has the same name as the unreachable voter at ${namesake.address}. Confirm the replacement, or promote it as an additional voter.`;
    return [
      warning(
        'learner-waits',
        problem,
        text,
        `holdfast replace ${memberArgument(namesake, nodes)} ${memberArgument(node, nodes)}`,
      ),
    ];
  }
  const { waitsToVoteSinceMs: sinceMs } = node;
  if (sinceMs === null || atMs - sinceMs < WAITS_TO_VOTE_AFTER_MS) return [];
  const text = `${nameAndAddress(node)} caught up ${duration(atMs - sinceMs)} ago but is still a learner. Promote it.`;
  return [warning('learner-waits', problem, text, `holdfast promote ${memberArgument(node, nodes)}`)];
}

function drained(node: JudgedNode, { atMs, nodes }: JudgedCluster): TitledFinding[] {
  const { name, drainedUntilMs } = node;
  if (drainedUntilMs === null || drainedUntilMs <= atMs) return [];
  const text = `${name} is drained for another ${duration(drainedUntilMs - atMs)}. Stop it, or cancel the drain.`;
  return [warning('node-drained', 'a node is drained', text, `holdfast drain ${memberArgument(node, nodes)} --for 0`)];
}
