/** May one sleep? The one place, and the one wording, for dashboard, `status`, `top`, `/readyz` and alerts. */

import { formatDuration } from '@holdfast/base';
import type { ClusterStatus, Finding, NodeOverview, Verdict } from '@holdfast/protocol';
import { type BackupStatus, isStalled } from '@holdfast/protocol';

/** What is known of the cluster. */
export interface JudgedCluster {
  /** By the clock of the node that tells. */
  readonly atMs: number;
  readonly leader: string | null;
  readonly nodes: readonly JudgedNode[];
}

type Told =
  | 'name'
  | 'address'
  | 'role'
  | 'state'
  | 'downSinceMs'
  | 'disk'
  | 'fsyncP99Ms'
  | 'clockOffsetMs'
  | 'version'
  | 'startedAtMs';

/** Null: not known, and so no reason to worry. */
export interface JudgedNode extends Pick<NodeOverview, Told> {
  /** Since when it does not vote, though it has caught up. */
  readonly waitsToVoteSinceMs: number | null;
  /** Since when writes to its disk take so long that people feel it. */
  readonly diskSlowSinceMs: number | null;
  /** Since when it has been falling further and further behind. */
  readonly fallsBehindSinceMs: number | null;
  /** Until when it asks load balancers to leave it alone. */
  readonly drainedUntilMs: number | null;
  readonly backup: BackupStatus | null;
  /** How often a backup is to be taken. */
  readonly backupEveryMs: number | null;
}

/** A finding, and what the title says of the cluster when there is nothing graver. */
interface Found extends Finding {
  readonly title: string;
}

/** A start sees one member after the other, and a link may break for a moment: that is no news. */
const DOWN_AFTER_MS = 2_000;
/** A learner that has caught up is made a voter within a second. */
const WAITS_TO_VOTE_AFTER_MS = 30_000;
const FALLS_BEHIND_AFTER_MS = 120_000;
/** What comes and goes is for charts, not for people who sleep. */
const DISK_SLOW_AFTER_MS = 120_000;
/** Expiry does not suffer, as the cluster has a clock of its own; logs and certificates do. */
const CLOCK_OFF_MS = 1_000;
/** A backup is late once the next one is due as well, and somebody had time to take it. */
const BACKUP_LATE_FACTOR = 2;
const BACKUP_LATE_MIN_MS = 60_000;

const START = 'holdfast start --data DIR';

export function judge(cluster: JudgedCluster): Verdict {
  const { atMs, nodes } = cluster;
  const down = nodes.filter((node) => isDown(node, atMs));
  const found: readonly Found[] = [
    ...service(cluster),
    ...spare(nodes, down),
    ...down.map((node) => nodeDown(node, atMs)),
    ...disks(cluster),
    ...nodes.flatMap((node) => lag(node, atMs)),
    ...learners(cluster),
    ...backups(cluster),
    ...clocks(nodes),
    ...versions(nodes),
    ...nodes.flatMap((node) => drained(node, atMs)),
  ];
  const [gravest] = found;
  return {
    level: gravest?.level ?? 'good',
    title: gravest?.title ?? allIsWell(nodes.filter(isVoter).length),
    findings: found.map(({ code, level, text, command }) => ({ code, level, text, command })),
  };
}

/** What `status` tells, also that of the first release. */
export function judgedStatus({ leader, nodes }: ClusterStatus, atMs: number): JudgedCluster {
  const unknown = {
    downSinceMs: null,
    fsyncP99Ms: null,
    clockOffsetMs: null,
    startedAtMs: null,
    waitsToVoteSinceMs: null,
    diskSlowSinceMs: null,
    fallsBehindSinceMs: null,
    drainedUntilMs: null,
    backupEveryMs: null,
  };
  return { atMs, leader, nodes: nodes.map((node) => ({ ...node, ...unknown })) };
}

function allIsWell(voters: number): string {
  const spare = voters - majorityOf(voters);
  if (spare === 0) return 'All is well, on a single node';
  return spare === 1 ? 'All is well: any node may fail' : `All is well: any ${spare} nodes may fail`;
}

/** Whether sessions can be read and written at all. */
function service({ leader, nodes }: JudgedCluster): Found[] {
  const voters = nodes.filter(isVoter);
  const reached = voters.filter(({ state }) => state === 'up');
  const wanted = majorityOf(voters.length);
  if (voters.length === 0) {
    const text = 'The state of the cluster has not arrived here yet: ask another node.';
    return [bad('no-state', 'This node is starting', text, null)];
  }
  if (leader === null && reached.length < wanted) {
    const missing = voters.filter(({ state }) => state === 'down').map(whoAndWhere);
    return [
      bad(
        'no-majority',
        'No majority: sessions can be neither read nor written',
        `${reached.length} of ${voters.length} voters can be reached, and ${wanted} are needed: start ${listed(missing)}.`,
        START,
      ),
    ];
  }
  if (leader === null) {
    const text = 'A majority can be reached, and elects a leader: that takes less than a second.';
    return [bad('no-leader', 'No leader: sessions can be neither read nor written', text, null)];
  }
  const withRoom = reached.filter(hasRoom);
  if (withRoom.length >= wanted || voters.every(hasRoom)) return [];
  const short = voters.filter((node) => !hasRoom(node)).map(({ name }) => name);
  const text = `Too few disks have room: free some on ${listed(short)}. Reads and deletions go on.`;
  return [bad('no-space', 'Too few disks have room: sessions can be read, but not stored', text, null)];
}

/** Whether one more may be lost. */
function spare(nodes: readonly JudgedNode[], down: readonly JudgedNode[]): Found[] {
  const voters = nodes.filter(isVoter);
  const up = voters.length - down.filter(isVoter).length;
  const wanted = majorityOf(voters.length);
  if (voters.length < 2 || up !== wanted) return [];
  if (up === voters.length) {
    const text = 'Two voters tolerate no loss: add a third.';
    const join = `${START} --join ${voters[0]?.address}`;
    return [warning('no-spare', 'Works, but may not lose a node', text, join)];
  }
  const text = `${up} of ${voters.length} voters are up, and all of them are needed.`;
  return [warning('no-spare', 'Works, but may not lose another node', text, START)];
}

function nodeDown(node: JudgedNode, atMs: number): Found {
  const since = node.downSinceMs === null ? 'is down' : `has been down for ${age(node.downSinceMs, atMs)}`;
  return warning('node-down', 'Works, but a node is down', `${whoAndWhere(node)} ${since}: start it there.`, START);
}

function drained({ name, address, state, drainedUntilMs }: JudgedNode, atMs: number): Found[] {
  if (state === 'down' || drainedUntilMs === null || drainedUntilMs <= atMs) return [];
  const text = `${name} is drained for another ${words(drainedUntilMs - atMs)}: stop it, or let it take requests again.`;
  return [warning('node-drained', 'Works, but a node is drained', text, `holdfast drain ${address} --for 0`)];
}

function disks({ atMs, nodes }: JudgedCluster): Found[] {
  const full = nodes.filter(({ disk }) => disk === 'full');
  const low = nodes.filter(({ disk }) => disk === 'low');
  const slow = nodes.filter(({ diskSlowSinceMs: sinceMs }) => sinceMs !== null && atMs - sinceMs >= DISK_SLOW_AFTER_MS);
  return [
    ...full.map(({ name }) =>
      warning('disk-full', 'Works, but a disk is full', `The disk of ${name} is full: free some space.`, null),
    ),
    ...low.map(({ name }) =>
      warning(
        'disk-low',
        'Works, but a disk is nearly full',
        `The disk of ${name} is nearly full: free some space.`,
        null,
      ),
    ),
    ...slow.map(({ name, fsyncP99Ms }) => {
      const text = `One of a hundred writes to the disk of ${name} takes ${Math.round(fsyncP99Ms ?? 0)} ms or more.`;
      return warning('disk-slow', 'Works, but a disk is slow', text, null);
    }),
  ];
}

function lag({ name, fallsBehindSinceMs }: JudgedNode, atMs: number): Found[] {
  if (fallsBehindSinceMs === null || atMs - fallsBehindSinceMs < FALLS_BEHIND_AFTER_MS) return [];
  const text = `${name} has been falling further behind for ${age(fallsBehindSinceMs, atMs)}: it is too slow.`;
  return [warning('node-behind', 'Works, but a node cannot keep up', text, null)];
}

/** Who joins votes by itself, unless a voter of its name is down: only people know whether it stands in for that one. */
function learners({ atMs, nodes }: JudgedCluster): Found[] {
  return nodes.flatMap((node) => {
    const { role, state, waitsToVoteSinceMs } = node;
    if (role !== 'learner' || state === 'down') return [];
    const title = 'Works, but a node does not vote';
    const namesake = nodes.find((other) => isVoter(other) && other.name === node.name && other.state === 'down');
    if (namesake !== undefined) {
      const text = `${whoAndWhere(node)} waits: say that it replaces the one at ${namesake.address}, or promote it.`;
      return [warning('learner-waits', title, text, `holdfast replace ${namesake.address} ${node.address}`)];
    }
    if (waitsToVoteSinceMs === null || atMs - waitsToVoteSinceMs < WAITS_TO_VOTE_AFTER_MS) return [];
    const text = `${whoAndWhere(node)} caught up ${age(waitsToVoteSinceMs, atMs)} ago, and still does not vote.`;
    return [warning('learner-waits', title, text, `holdfast promote ${node.address}`)];
  });
}

function backups({ atMs, nodes }: JudgedCluster): Found[] {
  const found: Found[] = [];
  const title = 'Works, but backups need attention';
  for (const { name, backup } of nodes) {
    if (backup === null) continue;
    const { runningMs, problem, warning: concern } = backup;
    if (isStalled(backup, atMs)) {
      const text = `The backup of ${name} has made no progress for ${age(runningMs ?? atMs, atMs)}: its disk may hang. Other nodes take the next.`;
      found.push(warning('backup-stalled', title, text, null));
    }
    if (problem !== null) {
      found.push(warning('backup-failed', title, `The last backup of ${name} failed: ${problem}`, null));
    }
    if (concern !== null) {
      found.push(warning('backup-damaged', title, `The backups of ${name} need attention: ${concern}`, null));
    }
  }
  return [...found, ...backupAge(nodes, atMs)];
}

/** One node takes each backup for all: the newest counts, or the time since somebody could have taken one. */
function backupAge(nodes: readonly JudgedNode[], atMs: number): Found[] {
  const takers = nodes.filter(({ backupEveryMs }) => backupEveryMs !== null);
  const everyMs = Math.min(...takers.map(({ backupEveryMs }) => backupEveryMs ?? Number.POSITIVE_INFINITY));
  const taken = nodes.flatMap(({ backup }) => backup?.timeMs ?? []);
  const sinceMs =
    taken.length > 0 ? Math.max(...taken) : Math.min(...takers.map(({ startedAtMs }) => startedAtMs ?? atMs));
  if (takers.length === 0 || atMs - sinceMs < Math.max(BACKUP_LATE_FACTOR * everyMs, BACKUP_LATE_MIN_MS)) return [];
  const what = taken.length > 0 ? `The newest backup is ${age(sinceMs, atMs)} old` : 'There is no backup yet';
  const text = `${what}, though one is due every ${formatDuration(everyMs)}.`;
  return [warning('backup-old', 'Works, but backups are late', text, 'holdfast backup create DIR')];
}

/** Against the middle one: else a node with a wrong clock would blame all others. */
function clocks(nodes: readonly JudgedNode[]): Found[] {
  const offsets = nodes.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []).sort((a, b) => a - b);
  const middleMs = offsets[(offsets.length - 1) >> 1] ?? 0;
  return nodes.flatMap(({ name, clockOffsetMs }) => {
    const offMs = clockOffsetMs === null ? 0 : clockOffsetMs - middleMs;
    if (Math.abs(offMs) < CLOCK_OFF_MS) return [];
    const text = `The clock of ${name} is ${words(Math.abs(offMs))} ${offMs > 0 ? 'ahead' : 'behind'}: set it by NTP.`;
    return [warning('clock-off', 'Works, but a clock is wrong', text, 'timedatectl set-ntp true')];
  });
}

function versions(nodes: readonly JudgedNode[]): Found[] {
  const running = nodes.flatMap(({ name, state, version }) => (state === 'up' && version ? [{ name, version }] : []));
  const all = [...new Set(running.map(({ version }) => version))];
  if (all.length < 2) return [];
  const each = all.map((version) => {
    const names = running.filter((node) => node.version === version).map(({ name }) => name);
    return `${listed(names)} ${names.length === 1 ? 'runs' : 'run'} ${version}`;
  });
  const text = `${listed(each)}: upgrade the older ones.`;
  return [warning('versions-differ', 'Works, in the middle of an upgrade', text, null)];
}

function isVoter({ role }: JudgedNode): boolean {
  return role === 'leader' || role === 'follower';
}

function isDown({ state, downSinceMs }: JudgedNode, atMs: number): boolean {
  return state === 'down' && (downSinceMs === null || atMs - downSinceMs >= DOWN_AFTER_MS);
}

function hasRoom({ disk }: JudgedNode): boolean {
  return disk === null || disk === 'ok';
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

function whoAndWhere({ name, address }: JudgedNode): string {
  return `${name} (${address})`;
}

function listed(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

function age(sinceMs: number, atMs: number): string {
  return words(Math.max(0, atMs - sinceMs));
}

/** One unit, rounded down: `41 s`, `12 min`, `3 h`, `2 days`. */
function words(durationMs: number): string {
  if (durationMs < 60_000) return `${Math.floor(durationMs / 1_000)} s`;
  if (durationMs < 3_600_000) return `${Math.floor(durationMs / 60_000)} min`;
  if (durationMs < 2 * 86_400_000) return `${Math.floor(durationMs / 3_600_000)} h`;
  return `${Math.floor(durationMs / 86_400_000)} days`;
}

function bad(code: string, title: string, text: string, command: string | null): Found {
  return { level: 'bad', code, title, text, command };
}

function warning(code: string, title: string, text: string, command: string | null): Found {
  return { level: 'warning', code, title, text, command };
}
