import { formatDuration } from '@holdfast/base';
import { isStalled } from '@holdfast/protocol';
import { type Check, notice, perNode, type TitledFinding, warning } from './check.ts';
import { isUp, type JudgedCluster, type JudgedNode } from './cluster.ts';
import { cutoffSummary, tombstoneFindings } from './tombstones.ts';
import { duration, keyOption } from './wording.ts';

/** Backups are overdue after this many backup intervals, or `OVERDUE_MS_MIN` if that is longer. */
const OVERDUE_FACTOR = 2;
const OVERDUE_MS_MIN = 60_000;
/** A time further in the future comes from a clock that has since been set back. The schedule ignores it too. */
const AHEAD_MS_MAX = 60_000;

export const backups: Check = {
  name: 'backups',
  summary(cluster) {
    const { atMs, nodes, offsiteBackup } = cluster;
    const age = (what: string, timeMs?: number | null) =>
      typeof timeMs === 'number' ? [`last ${what} ${duration(atMs - timeMs)} ago`] : [];
    const ages = [...age('off-site copy', offsiteBackup?.copiedAtMs), ...age('backup', latestBackupMs(nodes, atMs))];
    return (ages.join('; ') || 'no scheduled backup reported') + cutoffSummary(cluster);
  },
  findings: (cluster) => [
    ...perNode(cluster.nodes, (node) => failures(node, cluster.atMs)),
    ...overdue(cluster),
    ...offsite(cluster),
    ...unscheduled(cluster),
    ...tombstoneFindings(cluster),
  ],
};

function failures(node: JudgedNode, atMs: number): TitledFinding[] {
  const { name, backup } = node;
  if (backup === null) return [];
  const found: TitledFinding[] = [];
  const add = (code: string, text: string) => found.push(warning(code, 'backups need attention', text));
  if (isStalled(backup, atMs)) {
    const stalled = duration(atMs - (backup.runningMs ?? atMs));
    add('backup-stalled', `The backup on ${name} has made no progress for ${stalled}. Check the backup volume.`);
  }
  if (backup.problem !== null) {
    add('backup-failed', `The last backup on ${name} failed: ${backup.problem}. Fix the cause; retries are automatic.`);
  }
  if (backup.warning !== null) {
    add('backup-damaged', `Backups on ${name} need attention: ${backup.warning}. Check the backup volume.`);
  }
  return found;
}

/** One node takes each backup for the whole cluster, so the latest on any node counts. */
function overdue({ atMs, nodes }: JudgedCluster): TitledFinding[] {
  const scheduled = nodes.filter(({ backupEveryMs }) => backupEveryMs !== null);
  if (scheduled.length === 0) return [];
  const everyMs = Math.min(...scheduled.flatMap(({ backupEveryMs }) => backupEveryMs ?? []));
  const latestMs = latestBackupMs(nodes, atMs);
  const ageMs = atMs - (latestMs ?? Math.min(...scheduled.map(({ startedAtMs }) => startedAtMs ?? atMs)));
  if (ageMs < Math.max(OVERDUE_FACTOR * everyMs, OVERDUE_MS_MIN)) return [];
  const what = latestMs === undefined ? 'There is no backup yet' : `The last backup is ${duration(ageMs)} old`;
  const text = `${what}, but one is due every ${formatDuration(everyMs)}. Take one now and check the leader's log.`;
  return [warning('backup-old', 'backups are overdue', text, `holdfast backup create DIR${keyOption(nodes)}`)];
}

function offsite({ atMs, offsiteBackup }: JudgedCluster): TitledFinding[] {
  if (!offsiteBackup) return [];
  const { copiedAtMs, problem, staleAfterMs } = offsiteBackup;
  const found: TitledFinding[] = [];
  if (problem !== null) {
    const text = `The last run of the off-site backup job failed: ${problem}. The job's log has the details.`;
    found.push(warning('offsite-backup-failed', 'the off-site backup failed', text));
  }
  if (copiedAtMs !== null && atMs - copiedAtMs > staleAfterMs) {
    const text =
      `The last off-site copy is ${duration(atMs - copiedAtMs)} old, and the limit is ${formatDuration(staleAfterMs)}. ` +
      `Check the job's schedule and log. If you have retired the job, run "holdfast backup report --forget".`;
    found.push(warning('offsite-backup-old', 'the off-site backup is overdue', text));
  }
  return found;
}

function unscheduled({ nodes, offsiteBackup }: JudgedCluster): TitledFinding[] {
  const schedules = (node: JudgedNode) => node.backup !== null || node.backupEveryMs !== null;
  if (!nodes.some(isUp) || nodes.some(schedules) || offsiteBackup) return [];
  const text = `No ${nodes.every(isUp) ? '' : 'running '}node takes scheduled backups, and no off-site job has reported since the cluster started. Set up or run that job, or set --backup-dir and --backup-every.`;
  return [notice('backup-unscheduled', text)];
}

function latestBackupMs(nodes: readonly JudgedNode[], atMs: number): number | undefined {
  const timesMs = nodes.flatMap(({ backup }) => backup?.timeMs ?? []).filter((timeMs) => timeMs <= atMs + AHEAD_MS_MAX);
  return timesMs.length === 0 ? undefined : Math.max(...timesMs);
}
