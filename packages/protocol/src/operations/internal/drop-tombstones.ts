import { integer, request, response } from '../../bytes/parts.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { maintenance, systemWrite } from '../definition.ts';

/** Drops the tombstones up to a revision (the cutoff), which puts all earlier backups in doubt. */
export interface DropTombstonesCommand {
  readonly type: 'drop-tombstones';
  readonly revision: number;
  /** A log time by which the cluster had reached that revision. */
  readonly timeMs: number;
}

export const dropTombstones = systemWrite({
  type: 'drop-tombstones',
  code: 150,
  since: sinceVersion.tombstoneCutoff,
  ...maintenance,
  request: request<DropTombstonesCommand>('drop-tombstones', { revision: integer, timeMs: integer }),
  answer: response<{ readonly revision: number }>({ revision: integer }),
});
