/** Counts and ends the logins in a survivor's working copy of its state. */
import { type Answers, invalid, limits } from '@holdfast/protocol';
import { LoginCounter, type LoginCounts, type SessionMachine, settingsOf } from '@holdfast/sessions';
import { applyOffline } from './apply-offline.ts';
import { flushIfDue } from './log-replay.ts';

export async function countLogins(machine: SessionMachine): Promise<LoginCounts> {
  const counter = new LoginCounter(settingsOf(machine).policies);
  // The empty prefix forces a scan.
  await machine.count({ prefix: '' }, machine.logTimeMs, (id, { user, expiresAt }) => {
    counter.add(id, user !== null, expiresAt !== null);
  });
  return counter.counts;
}

/** Applies ordinary deletions, whose tombstones keep a running request or a later restore from bringing a login back. */
export async function endLogins(machine: SessionMachine): Promise<void> {
  const counter = new LoginCounter(settingsOf(machine).policies);
  let cursor: string | null = null;
  do {
    const page: Answers['list'] = await machine.list({ filter: {}, limit: limits.idsPerCommandMax, cursor });
    let ids = page.items.flatMap(({ id, metadata: { user, expiresAt } }) =>
      counter.add(id, user !== null, expiresAt !== null) ? id : [],
    );
    while (ids.length > 0) {
      ids = ids.slice(deleteFirst(machine, ids));
      await flushIfDue(machine);
    }
    ({ cursor } = page);
  } while (cursor !== null);
}

/** @returns how many of the keys one command has deleted */
function deleteFirst(machine: SessionMachine, ids: readonly string[]): number {
  const reply = applyOffline(machine, { type: 'delete', ids });
  const { deleted = 0, left = 0 } = reply?.ok ? (reply.answer as Answers['delete']) : {};
  if (deleted > 0 && deleted + left === ids.length) return deleted;
  throw invalid('a login cannot be deleted; nothing was changed', 'use --drop-sessions, which deletes all keys');
}
