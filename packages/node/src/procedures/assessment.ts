/**
 * Decides whether the voters that stay could commit a write: a quorum of them must be current, in service, connected to
 * each other, and have disk space and memory. A shortage is no obstacle where a restart is the way to end it.
 */
import { areLinked, has, pairsOf, type Survey, type SurveyedNode } from './survey.ts';

/** A node shrinks its caches to stay below 75% of its memory budget, and makes the cluster refuse writes at 85%. */
const LOW_MEMORY_SHARE = 0.8;

export interface Assessment {
  /** The largest group of the other voters that could commit a write together. */
  readonly staying: readonly SurveyedNode[];
  /** Why the node must not be stopped; undefined if it may. */
  readonly problem: string | undefined;
  /** Whether the problem may be gone in a moment, without anyone's help. */
  readonly isBrief: boolean;
  /** What an approval overlooks, or could not check. */
  readonly warnings: readonly string[];
}

/** @param trustsGossip whether to count a voter that did not respond itself */
export function assess(seen: Survey, trustsGossip: boolean): Assessment {
  const { target, otherVoters, voterIds } = seen;
  const isQuorum = (group: readonly SurveyedNode[]): boolean => group.length > voterIds.length / 2;
  const alreadyFails = [target, ...otherVoters].some((node) => node.isLeader && node.refusesStores);
  const obstacleOf = (node: SurveyedNode): string | undefined =>
    absenceOf(node, trustsGossip) ?? (alreadyFails ? undefined : shortageOf(node, target));
  const able = otherVoters.filter((node) => obstacleOf(node) === undefined);
  const current = able.filter(({ isCurrent }) => isCurrent);
  const staying = largestLinkedGroup(current);
  const warnings = warningsOf(staying, alreadyFails);
  if (isQuorum(staying)) {
    const problem = isChanging(seen) ? `stopping ${target.name} must wait for a membership change` : undefined;
    return { staying, problem, isBrief: true, warnings };
  }
  const nameOf = (node: SurveyedNode): string =>
    [target, ...otherVoters].some((other) => other !== node && other.name === node.name)
      ? `${node.name} (id ${node.nodeId})`
      : node.name;
  const cuts = pairsOf(able).filter((pair) => areLinked(...pair) === false);
  const reasons = [
    ...otherVoters
      .filter((node) => !current.includes(node))
      .map((node) => `${nameOf(node)} ${obstacleOf(node) ?? 'is lagging'}`),
    ...cuts.map((pair) => `${pair.map(nameOf).join(' and ')} cannot reach each other`),
  ];
  const isAbsence = !isQuorum(otherVoters.filter((node) => absenceOf(node, trustsGossip) === undefined));
  const count = `only ${staying.length} of ${voterIds.length} voters would be ${isAbsence ? 'up' : 'able to commit a write'}`;
  const problem = `stopping ${target.name} would leave no quorum: ${[count, ...reasons].join('; ')}`;
  // A node that has just started needs a moment to serve, to catch up and to connect to every peer.
  const expected = otherVoters.filter((node) => able.includes(node) || isOutOfService(node));
  return { staying, problem, isBrief: isQuorum(expected), warnings };
}

function absenceOf(node: SurveyedNode, trustsGossip: boolean): string | undefined {
  if (!node.isUp) return 'is down';
  if (has(node, 'node-drained')) return 'is drained';
  if (!node.isDirect && !trustsGossip) return `does not respond at ${node.address}`;
  if (isOutOfService(node)) return `is out of service (${node.reporter?.notReady})`;
  return has(node, 'disk-stalled') ? 'has a disk that does not respond' : undefined;
}

function isOutOfService({ reporter }: SurveyedNode): boolean {
  return reporter !== undefined && reporter.notReady !== null;
}

function shortageOf(node: SurveyedNode, target: SurveyedNode): string | undefined {
  if (!node.hasDiskSpace) return 'is low on disk space';
  // The stopped node's clients could exhaust this one's memory. But nodes that are all short of memory must not wait for
  // each other, because raising their limit takes a restart.
  return lacksMemory(node) && target.isUp && !lacksMemory(target) ? 'is low on memory' : undefined;
}

function lacksMemory(node: SurveyedNode): boolean {
  return (node.reporter?.memoryShare ?? 0) >= LOW_MEMORY_SHARE || has(node, 'memory-low', 'no-memory');
}

/** Whether the quorum that was counted may not be the one that the next write needs. */
function isChanging({ target, otherVoters, voterIds }: Survey): boolean {
  return [target, ...otherVoters].some(({ isCurrent, reporter }) => {
    if (!isCurrent || reporter === undefined) return false;
    const own = reporter.voterIds;
    return reporter.isChangingMembers || own.length !== voterIds.length || own.some((id) => !voterIds.includes(id));
  });
}

/** The most nodes of which no two are known to be cut off from each other. */
function largestLinkedGroup([first, ...rest]: readonly SurveyedNode[]): SurveyedNode[] {
  if (first === undefined) return [];
  const linked = rest.filter((node) => areLinked(first, node) !== false);
  const withFirst = [first, ...largestLinkedGroup(linked)];
  const withoutFirst = linked.length === rest.length ? [] : largestLinkedGroup(rest);
  return withoutFirst.length > withFirst.length ? withoutFirst : withFirst;
}

function warningsOf(staying: readonly SurveyedNode[], alreadyFails: boolean): string[] {
  const shortages = alreadyFails
    ? [
        'writes already fail for lack of disk space or memory, so only a connected quorum was required; see holdfast doctor',
      ]
    : staying.filter(lacksMemory).map(({ name }) => `${name} is low on memory, and may get more clients`);
  const unasked = staying
    .filter(({ reporter }) => reporter === undefined)
    .map(
      ({ name, address }) =>
        `cannot ask ${name} at ${address}, so it may be out of service, or a simultaneous drain of it may have gone unnoticed`,
    );
  const links = pairsOf(staying)
    .filter((pair) => areLinked(...pair) === undefined)
    .map(([left, right]) => `could not check that ${left.name} and ${right.name} reach each other`);
  return [...shortages, ...unasked, ...links];
}
