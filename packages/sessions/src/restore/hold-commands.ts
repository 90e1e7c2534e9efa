import { Threshold } from '@holdfast/base';
import { type BackupHoldCommand, type BackupReleaseCommand, limits } from '@holdfast/protocol';
import { type Context, done } from '../commands/context.ts';
import type { Reply } from '../types.ts';
import { validHolds } from './backup-holds.ts';

const holdsMax = new Threshold('sessions.backupHoldsMax', limits.backupHoldsMax, [1, 2]);

/** Retains the log after `index` for a backup chain, replacing its earlier hold. At `holdsMax`, drops the oldest hold. */
export function runBackupHold({ state, times }: Context, { chainId, index }: BackupHoldCommand): Reply {
  const { timeMs } = times;
  const others = validHolds(state.holds, timeMs).filter((hold) => hold.chainId !== chainId);
  while (holdsMax.isReachedBy(others.length)) others.shift();
  state.holds = [...others, { chainId, index, timeMs }];
  return done('backup-hold', { holds: state.holds.length });
}

export function runBackupRelease({ state, times }: Context, { chainId }: BackupReleaseCommand): Reply {
  const valid = validHolds(state.holds, times.timeMs);
  state.holds = valid.filter((hold) => hold.chainId !== chainId);
  return done('backup-release', { released: state.holds.length < valid.length });
}
