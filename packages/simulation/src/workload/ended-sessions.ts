/** Reads the history of ended sessions through every node, and compares it with the model. */
import { Requester, rootPrincipal } from '@holdfast/frontend';
import { type HistoryItem, isRequestError, isRetryable, type UserHistory } from '@holdfast/protocol';
import type { SessionHistory } from '@holdfast/sessions';
import type { Machine } from '../cluster/machine.ts';
import { checkOwnHistories, haveFilledGaps } from '../invariants/session-history.ts';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import type { Ending } from '../model/endings.ts';
import type { World } from '../world/world.ts';

const USERS_MAX = 4;
const PAGES = 3;
const RETRY_MS = 100;
/** Several times the longest pause between a node's attempts to fill its gaps. */
const FILL_MS = 30_000;

/** Every item must have happened, as often as it is listed, and none may be missing since `completeSince`. */
export async function checkEndedSessions(world: World, machines: readonly Machine[]): Promise<void> {
  const { model, counts } = world;
  if (model.isLost) return;
  model.followRestore();
  const required = model.endings.all();
  const users = [...new Set(required.flatMap(({ user }) => user ?? []))].slice(-USERS_MAX);
  for (const machine of machines) {
    // Without a user, the history of all users is read.
    for (const user of [...users, undefined]) {
      const isOfUser = (ending: Ending): boolean => user === undefined || ending.user === user || ending.user === null;
      const wanted = required.filter(isOfUser);
      const { items, completeSince } = await readAll(world, machine, user, Math.ceil((wanted.length + 1) / PAGES));
      const where = `the history of ${show(user ?? 'all users')} on ${machine.name}, complete since ${completeSince},`;
      const extra = firstSurplus(items.filter(model.endings.isCertain), model.endings.all().filter(isOfUser));
      if (extra !== undefined) throw new Violation('the history is true', `${where} has ${extra} too often`);
      const due = wanted.filter((ending) => ending.endedAt >= completeSince && model.endings.isCertain(ending));
      const missing = firstSurplus(due, items);
      if (missing !== undefined) throw new Violation('the history is complete', `${where} lacks ${missing}`);
      counts.checkedEndings += due.length;
      if (items.length < wanted.length) counts.historyGaps += 1;
    }
  }
  for (let waitedMs = 0; !haveFilledGaps([...historiesOf(machines).values()]); waitedMs += RETRY_MS) {
    if (waitedMs > FILL_MS) throw new Violation('gaps in the history are filled', 'a node lacks what another covers');
    await world.scheduler.sleep(RETRY_MS);
  }
  for (const user of users) await checkOwnHistories(historiesOf(machines), user);
}

function historiesOf(machines: readonly Machine[]): Map<string, SessionHistory> {
  const members = machines.flatMap(({ name, node }) => (node?.replica.isRemoved === false ? [{ name, node }] : []));
  return new Map(members.map(({ name, node }) => [name, node.replica.machine.history]));
}

async function readAll({ scheduler }: World, machine: Machine, user: string | undefined, limit: number) {
  const items: HistoryItem[] = [];
  let completeSince = 0;
  for (let cursor: string | null | undefined; cursor !== null;) {
    // A member that was removed may stop at any time.
    if (machine.node === undefined) return { items, completeSince: Number.POSITIVE_INFINITY };
    const requester = new Requester(machine.node.requests, rootPrincipal('history'));
    const options = { limit: Math.min(limit, 10_000), cursor };
    // The history of all users has an expired session only once it is removed, and some seeds turn the sweep off.
    const read: Promise<UserHistory> =
      user === undefined
        ? requester.cleanup().then(() => requester.endedSessionsSince(0, options))
        : requester.endedSessions(user, options);
    const page = await read.catch((error) => {
      if (!isRequestError(error) || !isRetryable(error.failure)) throw error;
    });
    if (page === undefined) {
      await scheduler.sleep(RETRY_MS);
      continue;
    }
    items.push(...page.items);
    completeSince = Math.max(completeSince, page.completeSince ?? Number.POSITIVE_INFINITY);
    ({ cursor } = page);
  }
  return { items, completeSince };
}

/**
 * The first ending that is more frequent in `some` than in `all`. The addresses of an expiry are left out, because they
 * depend on the version at which a sweep found it.
 */
function firstSurplus(some: readonly Ending[], all: readonly Ending[]): string | undefined {
  const nameOf = ({ endedAt, cause, by, reason, user, device, addresses, db, createdAt }: Ending): string => {
    const isExpiry = cause === 'expired' || cause === 'lifetime';
    return JSON.stringify({ endedAt, cause, by, reason, user, device, db, createdAt, ...(!isExpiry && { addresses }) });
  };
  const left = new Map<string, number>();
  for (const name of all.map(nameOf)) left.set(name, (left.get(name) ?? 0) + 1);
  return some.map(nameOf).find((name) => (left.set(name, (left.get(name) ?? 0) - 1).get(name) ?? 0) < 0);
}
