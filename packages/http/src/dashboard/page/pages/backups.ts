import type { NodeOverview, OffsiteBackup } from '@holdfast/protocol';
import { duration, exactTime } from '../markup/format.ts';
import { type VNode, vnode } from '../markup/vnode.ts';
import { command } from '../parts/command.ts';
import { eventList } from '../parts/event-list.ts';
import { unknown } from '../parts/exact.ts';
import { panel } from '../parts/panel.ts';
import { type Row, table } from '../parts/table.ts';
import type { Page } from './page.ts';

const columns = [{ name: 'Node' }, { name: 'Last backup' }, { name: 'Error' }];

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
    overview !== undefined &&
      panel(
        'Last backup by node',
        table(
          'Last backup by node',
          columns,
          overview.nodes.map((node) => rowOf(node, nowMs)),
        ),
      ),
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
  if (!backup) return vnode('p', {}, 'No off-site job has reported since the cluster started.');
  const { copiedAtMs, problem, staleAfterMs } = backup;
  return vnode(
    'p',
    {},
    copiedAtMs === null ? 'No copy was reported.' : `The last copy is ${duration(nowMs - copiedAtMs)} old.`,
    nowMs - (copiedAtMs ?? nowMs) > staleAfterMs && vnode('strong', { class: 'alarm' }, ' The next is overdue.'),
    problem !== null && vnode('strong', { class: 'alarm' }, ` The last run failed: ${problem}.`),
  );
}

function rowOf({ name, address, backupAtMs, backupProblem }: NodeOverview, nowMs: number): Row {
  return {
    key: address,
    cells: [
      { shown: name },
      backupAtMs === null
        ? { shown: unknown }
        : { shown: `${duration(nowMs - backupAtMs)} ago`, hint: exactTime(backupAtMs) },
      {
        shown:
          backupProblem === null
            ? backupAtMs === null
              ? unknown
              : 'none'
            : vnode('strong', { class: 'alarm' }, backupProblem),
      },
    ],
  };
}
