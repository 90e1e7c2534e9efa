/** Which sessions of a backup are logins, and when a restore may ask the operator about them. */
import { loginKeyOf, sinceVersion } from '@holdfast/protocol';
import { type History, isLive, type Position, type Session } from './history.ts';
import { policyOf } from './policies.ts';

/** What these checks need of a run of the restore command. */
interface Restore {
  readonly backup: Position;
  readonly start: Position;
  readonly outcome?: { readonly position: Position };
}

/** `maybe`: the cluster's policies have changed while the command ran. */
export function isLoginIn(history: History, restore: Restore, id: string, session: Session): boolean | 'maybe' {
  if (session.user === null && session.expiresAt === null && id.endsWith('transition')) return false;
  if (session.user !== null || loginKeyOf(id) !== undefined || policyOf(history.at(restore.backup), id)) return true;
  const covered = new Set<boolean>();
  for (let at = restore.start; at <= history.position; at += 1) covered.add(policyOf(history.at(at), id) !== undefined);
  return covered.size > 1 ? 'maybe' : covered.has(true);
}

export function mayHoldLogins(history: History, restore: Restore): boolean {
  const [backup, { timeMs }] = [history.at(restore.backup), history.at(restore.start)];
  return [...backup.ids()].some((id) => {
    const session = backup.get(id);
    return isLive(session, timeMs) && isLoginIn(history, restore, id, session) !== false;
  });
}

/** Whether a restore may have completed after the backup. Before version 11, the cluster cannot tell. */
export function mayFollowRestore(history: History, backup: Position, restores: Iterable<Restore>): boolean {
  if (history.at(backup).version < sinceVersion.lastRestore) return true;
  return [...restores].some(({ outcome }) => outcome !== undefined && outcome.position > backup);
}
