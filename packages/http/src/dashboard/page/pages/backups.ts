import type { CheckFinding, NodeOverview, OffsiteBackup, Overview } from '@holdfast/protocol';
import { duration, exactTime } from '../markup/format.ts';
import { type Child, type VNode, vnode } from '../markup/vnode.ts';
import { command } from '../parts/command.ts';
import { eventList } from '../parts/event-list.ts';
import { unknown } from '../parts/exact.ts';
import { panel } from '../parts/panel.ts';
import { type Row, table } from '../parts/table.ts';
import type { Page } from './page.ts';

const columns = [{ name: 'Node' }, { name: 'Schedule' }, { name: 'Last backup' }];

const commands = [
  ['Create a backup', 'holdfast backup create ./backup'],
  ['Create an encrypted backup', 'holdfast backup create ./backup --encryption-key-file KEYS'],
  ['Verify its integrity', 'holdfast backup verify ./backup'],
  ['List its restore points', 'holdfast backup inspect ./backup'],
  ['Add to the start options for hourly backups', '--backup-dir /backups --backup-every 1h --backup-keep 8'],
  ['Restore into an empty cluster', 'holdfast restore ./backup'],
] as const;

/** Shows the ages of the off-site copy and each node's last scheduled backup, the backup history, and example commands. */
export const backupsPage: Page = {
  title: 'Backups',
  draw: ({ overview, nowMs }) => [
    vnode('h1', { tabindex: -1 }, 'Backups'),
    overview !== undefined && panel('Off-site backup', offsite(overview.offsiteBackup, nowMs)),
    overview !== undefined && panel('Scheduled backups', ...scheduled(overview, nowMs)),
    overview !== undefined &&
      panel(
        'Backup history',
        eventList(
          overview.happened.filter(({ kind }) => kind === 'backup'),
          overview,
          nowMs,
        ),
      ),
    panel(
      'Commands',
      vnode(
        'dl',
        { class: 'commands' },
        ...commands.flatMap(([what, text]) => [vnode('dt', {}, what), vnode('dd', {}, command(text))]),
      ),
    ),
  ],
};

function offsite(backup: OffsiteBackup | null | undefined, nowMs: number): VNode {
  if (!backup) return vnode('p', {}, 'No off-site job has reported.');
  const { copiedAtMs, problem, staleAfterMs } = backup;
  return vnode(
    'p',
    {},
    copiedAtMs === null ? 'No copy was reported.' : `The last copy is ${duration(nowMs - copiedAtMs)} old.`,
    nowMs - (copiedAtMs ?? nowMs) > staleAfterMs && vnode('strong', { class: 'alarm' }, ' The next is overdue.'),
    problem !== null && vnode('strong', { class: 'alarm' }, ` The last run failed: ${problem}.`),
  );
}

/** The warnings are those of `holdfast doctor`. The off-site job's have their own panel. */
function scheduled({ checks = [], nodes }: Overview, nowMs: number): readonly Child[] {
  const findings = checks.find(({ name }) => name === 'backups')?.findings ?? [];
  const warnings = findings.filter(({ code, level }) => level !== 'notice' && !code.startsWith('offsite-'));
  const rows = nodes.map((node) => rowOf(node, nowMs));
  return [
    ...warnings.map(warning),
    nodes.some(({ backupEveryMs, backupAtMs }) => (backupEveryMs ?? backupAtMs) !== null)
      ? table('Last backup by node', columns, rows)
      : vnode('p', {}, 'No running node takes scheduled backups. The commands below show how to start them.'),
  ];
}

function warning({ text, command: helps }: CheckFinding): Child {
  return vnode('div', { class: 'doubt' }, vnode('p', {}, text), helps !== null && command(helps));
}

function rowOf({ name, address, state, backupAtMs, backupEveryMs = null }: NodeOverview, nowMs: number): Row {
  const none = state === 'up' ? 'none' : unknown;
  return {
    key: address,
    cells: [
      { shown: name },
      { shown: backupEveryMs === null ? none : `every ${duration(backupEveryMs)}` },
      backupAtMs === null
        ? { shown: none }
        : { shown: `${duration(nowMs - backupAtMs)} ago`, hint: exactTime(backupAtMs) },
    ],
  };
}
