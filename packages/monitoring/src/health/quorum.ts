import { splitHostPort } from '@holdfast/base';
import { bad, type Check, notice, perNode, type TitledFinding, warning } from './check.ts';
import { isUp, isVoter, type JudgedCluster, type JudgedNode, quorumOf } from './cluster.ts';
import { argument, duration, keyOption, listed, memberArgument, nameAndAddress, names } from './wording.ts';

/** Downtime known to be shorter than this causes no warning, because connections take time to open and may drop briefly. */
const DOWN_AFTER_MS = 2_000;
const RECOVER = 'holdfast recover --data DIR --dry-run';

export const quorum: Check = {
  name: 'quorum',
  summary({ nodes }) {
    const voters = nodes.filter(isVoter);
    const up = voters.filter(isUp);
    return quorumMargin(up.length, voters.length, up.filter(({ info }) => info?.snapshotProblem !== undefined).length);
  },
  findings(cluster) {
    const { atMs, nodes } = cluster;
    const voters = nodes.filter(isVoter);
    const down = nodes.filter((node) => isDown(node, atMs));
    return [
      ...availability(cluster, voters),
      ...margin(nodes, down.filter(isVoter)),
      ...perNode(down, (node) => nodeDown(node, cluster)),
      ...layout(voters),
    ];
  },
};

/** @param stuck the voters that are up, but cannot catch up, and therefore acknowledge no write */
export function quorumMargin(up: number, voters: number, stuck = 0): string {
  const spare = up - stuck - quorumOf(voters);
  const but = stuck === 0 ? '' : `, but ${stuck} cannot catch up`;
  const tolerance = spare === 0 ? 'no failure' : `${spare} ${spare === 1 ? 'failure' : 'failures'}`;
  return `${up} of ${voters} voters up${but}: ${spare < 0 ? 'no quorum' : `tolerates ${tolerance}`}`;
}

function hasQuorum({ leader, nodes }: JudgedCluster): boolean {
  const voters = nodes.filter(isVoter);
  return leader !== null || voters.filter(isUp).length >= quorumOf(voters.length);
}

function availability(cluster: JudgedCluster, voters: readonly JudgedNode[]): TitledFinding[] {
  if (voters.length === 0) {
    const text = 'This node has not received the cluster state yet. Wait, or query another node.';
    return [bad('no-state', 'This node is starting', text)];
  }
  if (!hasQuorum(cluster)) return [noQuorum(voters)];
  if (cluster.leader !== null) return [];
  const text = 'A leader election is in progress. If it lasts more than a few seconds, check the network and disks.';
  return [bad('no-leader', 'No leader: reads and writes are unavailable', text)];
}

function noQuorum(voters: readonly JudgedNode[]): TitledFinding {
  const up = voters.filter(isUp).length;
  const needed = quorumOf(voters.length);
  const restartable = voters.filter((node) => !isUp(node) && node.occupant !== 'other-node');
  const advice =
    up + restartable.length >= needed
      ? `Bring back ${listed(restartable.map(nameAndAddress))} with the original data.`
      : 'Nodes with empty data directories cannot restore the quorum.';
  const text =
    `${up} of ${voters.length} voters reachable; a quorum needs ${needed}. ${advice} ` +
    'Only if the original data is permanently lost, stop all nodes and see what a recovery from a survivor would keep.';
  return bad('no-majority', 'No quorum: reads and writes are unavailable', text, RECOVER);
}

function margin(nodes: readonly JudgedNode[], down: readonly JudgedNode[]): TitledFinding[] {
  const voters = nodes.filter(isVoter);
  const [first] = voters;
  const up = voters.length - down.length;
  if (first === undefined || voters.length < 2 || up !== quorumOf(voters.length)) return [];
  const problem = 'one more failure loses the quorum';
  if (down.length === 0) {
    const text = 'A cluster of two voters tolerates no failure. Add a third node.';
    return [warning('no-spare', problem, text, joinCommand(first, voters))];
  }
  const text = `${up} of ${voters.length} voters are up, the minimum for a quorum.`;
  // Removing the stopped voters restores fault tolerance only if at least three voters remain.
  if (up < 3) return [warning('no-spare', problem, `${text} Restart or replace ${names(down)}.`)];
  const advice = `Stopped voters still count. If you scaled down, remove ${names(down)} to regain fault tolerance.`;
  const remove = down.map((node) => `holdfast remove ${memberArgument(node, nodes)}`).join(' && ');
  return [warning('no-spare', problem, `${text} ${advice}`, remove)];
}

function nodeDown(node: JudgedNode, cluster: JudgedCluster): TitledFinding {
  const { atMs, nodes } = cluster;
  const canChangeMembers = hasQuorum(cluster);
  const since = node.downSinceMs === null ? 'is down' : `has been down for ${duration(atMs - node.downSinceMs)}`;
  // No restart command is suggested: the node's options, such as --token-file, are unknown here and would be missing.
  const found = (advice: string) =>
    warning('node-down', 'a node is down', `${nameAndAddress(node)} ${since}. ${advice}`);
  if (node.occupant === 'starting') return found('Its process is running but has not loaded its data. Check its log.');
  if (node.occupant === 'other-node') {
    const next = canChangeMembers ? ', or let the new node join as its replacement' : ' if it still exists';
    return found(`Its address is used by a node with an empty or different data directory. Mount the original${next}.`);
  }
  const removal = canChangeMembers
    ? ` If it is permanently gone, run "holdfast remove ${memberArgument(node, nodes)}".`
    : '';
  return found(`Restart it with its usual options, or check the network.${removal}`);
}

function layout(voters: readonly JudgedNode[]): TitledFinding[] {
  const [first] = voters;
  if (first === undefined) return [];
  if (voters.length === 1) {
    const text = 'A single node has no redundancy. Add two nodes for production.';
    return [notice('single-node', text, joinCommand(first, voters))];
  }
  const found: TitledFinding[] = [];
  if (voters.length > 2 && voters.length % 2 === 0) {
    const text = `${voters.length} voters tolerate no more failures than ${voters.length - 1}. Add or remove one.`;
    found.push(notice('even-voters', text));
  }
  const hostOf = ({ address }: JudgedNode) => splitHostPort(address).host;
  for (const host of new Set(voters.map(hostOf))) {
    const together = voters.filter((node) => hostOf(node) === host);
    if (together.length < 2) continue;
    found.push(notice('shared-host', `${names(together)} share the host ${host}. Run each voter on its own host.`));
  }
  return found;
}

/**
 * The suggested command for adding a node. The new node must not be less secure than the members, so the command
 * includes the root secret unless all members report that they run without one.
 */
function joinCommand(member: JudgedNode, nodes: readonly JudgedNode[]): string {
  const token = nodes.some(({ info }) => info?.rootSecretFingerprints?.length !== 0) ? ' --token-file FILE' : '';
  return `holdfast start --data DIR --join ${argument(member)}${token}${keyOption(nodes)}`;
}

function isDown({ state, downSinceMs }: JudgedNode, atMs: number): boolean {
  return state === 'down' && (downSinceMs === null || atMs - downSinceMs >= DOWN_AFTER_MS);
}
