import { notDone } from '../feeds/call-api.ts';
import { hasSessionsWithoutUser, logOut } from '../feeds/sessions.ts';
import { many } from '../markup/format.ts';
import { notice } from '../markup/notice.ts';
import { button, type Child } from '../markup/vnode.ts';
import { confirmDialog } from './confirm-dialog.ts';

export const USERS_NOT_SET =
  'Some sessions have no user. If the application does not set users, this user may still be logged in: see docs/using/redis-users.md.';

export function logOutButton(user: string, onDone: () => unknown): Child {
  return button(`Log out ${user} everywhere`, async () => (await askToLogOut(user)) && onDone(), { class: 'danger' });
}

/** Asks for confirmation, then deletes all of the user's sessions. Resolves to whether the deletion succeeded. */
async function askToLogOut(user: string): Promise<boolean> {
  const isMeant = await confirmDialog({
    title: `Log out ${user} everywhere?`,
    text: 'All of this user’s sessions will be deleted. This cannot be undone.',
    yes: 'Log out',
  });
  if (!isMeant) return false;
  try {
    const deleted = await logOut(user);
    if (deleted === 0 && (await hasSessionsWithoutUser())) notice(`No session of ${user} was found. ${USERS_NOT_SET}`);
    else notice(`${user} is logged out: ${many(deleted, 'session')} deleted.`);
    return true;
  } catch (error) {
    notice(notDone(user, 'logged out', error));
    return false;
  }
}
