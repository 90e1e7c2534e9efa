import type { History } from './history.ts';
import { isLeader, type LocalState, termOf } from './local-state.ts';
import { type LogPrefix, upTo } from './log-prefix.ts';
import { base } from './stable-log.ts';

/** Describes a violated cluster invariant, if any (Raft thesis Figure 3.2). `changed` is the node that took a step. */
export function brokenInvariant(
  locals: readonly LocalState[],
  changed: LocalState,
  history: History,
): string | undefined {
  for (const other of locals) {
    if (other !== changed && !doLogsMatch(other.log, changed.log)) {
      return `the logs of nodes ${other.node} and ${changed.node} agree in an entry and not in those before it`;
    }
  }
  const { committed, commitTerms } = history;
  for (const local of locals) {
    if (!isLeader(local)) continue;
    // Leader completeness covers only entries committed in earlier terms.
    const bound = commitTerms.findLastIndex((term) => term < termOf(local)) + 1 + base.index;
    if (upTo(local.log, bound) !== upTo(committed, bound)) {
      return `node ${local.node} leads term ${termOf(local)} without committed entry ${bound}`;
    }
  }
  const holders = locals.filter(({ durable }) => upTo(durable, committed.index) === committed);
  if (holders.length * 2 <= locals.length) {
    return `entry ${committed.index} is committed, but durable on ${holders.length} of ${locals.length} nodes only`;
  }
  return undefined;
}

/** Raft's log matching: if both logs have an entry with the same index and term, they are equal up to that entry. */
function doLogsMatch(left: LogPrefix, right: LogPrefix): boolean {
  let a: LogPrefix | undefined = left;
  let b: LogPrefix | undefined = right;
  while (a !== undefined && b !== undefined && a !== b) {
    if (a.index === b.index && a.term === b.term) return false;
    if (a.index >= b.index) a = a.before;
    else b = b.before;
  }
  return true;
}
