import { type ClusterStatus, isStalled, type NodeStatus, STALLED_MS } from '@holdfast/protocol';

const GRACE_MS_MIN = 3_000;
const GRACE_MS_MAX = 60_000;
const CLOCK_DIFFERENCE_MS_MAX = 60_000;
/** The inputs from which a node decides whether to take a scheduled backup. */
export interface BackupDuty {
  /** This node's peer ID. */
  readonly peerId: string;
  readonly everyMs: number;
  /** When this node's schedule started. */
  readonly sinceMs: number;
  readonly nowMs: number;
  /** When this node's last attempt ended, if it failed or left a warning. */
  readonly troubledAtMs?: number | undefined;
}

/**
 * Whether this node should take the next backup now. The cluster takes one backup per interval, without a lock. Nodes
 * with a schedule are ranked from 0, the leader first and then by peer ID. Once a backup is due, each node waits its
 * rank times `graceMs`, so the next node takes over if a backup fails or stalls. A node that has reported a problem also tries
 * again out of turn, once per interval, because only its own backup can show that the cause is gone.
 */
export function isBackupDue({ nodes }: ClusterStatus, duty: BackupDuty): boolean {
  const { peerId, everyMs, sinceMs, nowMs, troubledAtMs } = duty;
  const able = nodes.filter(({ state, backup }) => state === 'up' && backup !== null);
  const hanging = able.filter(({ backup }) => isStalled(backup, nowMs));
  const takers = able.filter((node) => !hanging.includes(node)).sort(byTurn);
  if (takers.some(({ backup }) => typeof backup?.runningMs === 'number')) return false;
  const turn = takers.findIndex((node) => node.peerId === peerId);
  if (turn === -1) return false;
  if (troubledAtMs !== undefined && nowMs >= troubledAtMs + everyMs + turn * graceMs(everyMs)) return true;
  // Ignore times in the future, which come from a clock that has since been set back.
  const began = isNotAhead(sinceMs, nowMs) ? sinceMs : 0;
  const times = nodes.flatMap(({ backup }) => backup?.timeMs ?? []).filter((timeMs) => isNotAhead(timeMs, nowMs));
  const dueMs = times.length === 0 ? began : Math.max(...times) + everyMs;
  const stalledAtMs = hanging.map(({ backup }) => (backup?.runningMs ?? 0) + STALLED_MS);
  // The wait begins at the due time, the schedule's start or the last stall, whichever is latest. If it always began at
  // the due time, a long-overdue backup would find every node's wait over, and all would start at once.
  return nowMs >= Math.max(dueMs, began, ...stalledAtMs) + turn * graceMs(everyMs);
}

/** Whether `timeMs` is not in the future, allowing for clock skew between nodes. */
export function isNotAhead(timeMs: number, nowMs: number): boolean {
  return timeMs <= nowMs + CLOCK_DIFFERENCE_MS_MAX;
}

/** How long a node waits before it retries a failed backup, or takes over from the node ranked ahead of it. */
export function graceMs(everyMs: number): number {
  return Math.min(Math.max(everyMs / 4, GRACE_MS_MIN), GRACE_MS_MAX);
}

function byTurn(left: NodeStatus, right: NodeStatus): number {
  const leading = Number(right.role === 'leader') - Number(left.role === 'leader');
  return leading !== 0 ? leading : left.peerId < right.peerId ? -1 : 1;
}
