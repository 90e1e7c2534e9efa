/** Checks each node's own history of ended sessions, whose faults a query would hide by asking the other members. */
import { formatCursor, isBefore } from '@holdfast/protocol';
import type { SessionHistory } from '@holdfast/sessions';
import { Violation } from './violation.ts';

/** A node's history must continue after a snapshot with all that it covered, unless a limit has dropped that. */
export function checkKeptHistory(name: string, before: SessionHistory, after: SessionHistory): void {
  const lost = firstUncovered(before, after);
  if (lost === undefined && after.floorRevision >= before.floorRevision) return;
  throw new Violation('a snapshot keeps the history', `${name} has lost ${lost ?? 'the floor of its history'}`);
}

/** Whether every node has copied all that another one covers. */
export function haveFilledGaps(histories: readonly SessionHistory[]): boolean {
  const revision = Math.min(...histories.map((history) => history.periods().at(-1)?.revision ?? 0));
  return histories.every((from) => histories.every((to) => firstUncovered(from, to, revision) === undefined));
}

/** Each node must stay within its size limit, hold no ending twice, and lack none in its periods that another one has. */
export async function checkOwnHistories(histories: ReadonlyMap<string, SessionHistory>, user: string): Promise<void> {
  const search = { filter: { user }, before: null, endedAtMin: 0, limit: Number.POSITIVE_INFINITY };
  const nodes = await Promise.all(
    [...histories].map(async ([name, history]) => {
      if (history.sizeBytes > history.limits.sizeBytesMax)
        throw new Violation('the history is bounded', `${name} holds ${history.sizeBytes} bytes`);
      return { name, periods: history.periods(), items: (await history.read(search)).items };
    }),
  );
  const everyItem = nodes.flatMap(({ items }) => items);
  for (const { name, periods, items } of nodes) {
    const repeated = items.find((item, at) => at > 0 && !isBefore(item, items[at - 1] ?? item));
    if (repeated !== undefined)
      throw new Violation('the history is true', `${name} has ${formatCursor(repeated)} twice, or out of order`);
    const held = new Set(items.map(formatCursor));
    const missing = everyItem
      .filter((item) => periods.some((it) => item.revision > it.afterRevision && item.revision <= it.revision))
      .find((item) => !held.has(formatCursor(item)));
    if (missing !== undefined)
      throw new Violation('the history is complete', `${name} claims ${formatCursor(missing)}, but lacks it`);
  }
}

/** Describes a period of `from` that `to` does not cover, between its floor and `revisionMax`. */
function firstUncovered(
  from: SessionHistory,
  to: SessionHistory,
  revisionMax = Number.POSITIVE_INFINITY,
): string | undefined {
  for (const period of from.periods()) {
    const [after, last] = [Math.max(period.afterRevision, to.floorRevision), Math.min(period.revision, revisionMax)];
    if (after < last && !to.periods().some(({ afterRevision, revision }) => afterRevision <= after && revision >= last))
      return `the endings of the revisions ${after + 1} to ${last}`;
  }
  return undefined;
}
