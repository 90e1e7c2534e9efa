/** Commands that search a list for a value. They read no further than the last match that they need. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import type { ListValue } from '../../values/collections.ts';
import { type Call, type KeyCommand, readsMembers, writesMembers } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { integerAtLeast, isSecondOf, limitRange, signedCount } from './arguments.ts';
import { type WorkLimit, workOf } from './work-limit.ts';

const ZERO_RANK =
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list";

/** A limit of 0 means unlimited. */
interface Search {
  readonly matchesMax: number;
  readonly comparisonsMax?: number;
  readonly isReverse?: boolean;
}

function findRanks(work: WorkLimit, list: ListValue, wanted: Buffer, search: Search): number[] {
  const { matchesMax, comparisonsMax, isReverse = false } = search;
  const { from, to } = limitRange({ from: 0, to: list.size }, 0, comparisonsMax || list.size, isReverse);
  if (matchesMax === 0) work.expect(to - from);
  const ranks: number[] = [];
  let rank = isReverse ? to - 1 : from;
  for (const element of list.range(from, to, isReverse)) {
    if (work.visit(element).equals(wanted) && ranks.push(rank) === matchesMax) break;
    rank += isReverse ? -1 : 1;
  }
  return ranks;
}

function lpos(keyspace: Keyspace, call: Call): Reply {
  let [rank, comparisonsMax] = [1, 0];
  let count: number | undefined;
  for (let at = 3; at < call.args.length; at += 2) {
    const option = at + 1 < call.args.length ? call.word(at) : '';
    if (option === 'RANK') rank = Number(signedCount(call, at + 1));
    else if (option === 'COUNT') count = integerAtLeast(call, at + 1, 0, "ERR COUNT can't be negative");
    else if (option === 'MAXLEN') comparisonsMax = integerAtLeast(call, at + 1, 0, "ERR MAXLEN can't be negative");
    else throw new ReplyError(SYNTAX_ERROR);
    if (rank === 0) throw new ReplyError(ZERO_RANK);
  }
  const skipped = Math.abs(rank) - 1;
  const search = { matchesMax: count === 0 ? 0 : skipped + (count ?? 1), comparisonsMax, isReverse: rank < 0 };
  const ranks = findRanks(workOf(keyspace, call), keyspace.listAt(call.key), call.bytes(2), search).slice(skipped);
  return count === undefined ? (ranks[0] ?? null) : ranks;
}

function linsert(keyspace: Keyspace, call: Call): Reply {
  const isAfter = isSecondOf(call, 2, ['BEFORE', 'AFTER']);
  const list = keyspace.listAt(call.key);
  if (list.size === 0) return 0;
  const [rank] = findRanks(workOf(keyspace, call), list, call.bytes(3), { matchesMax: 1 });
  if (rank === undefined) return -1;
  list.insert(isAfter ? rank + 1 : rank, call.bytes(4));
  return list.size;
}

function lrem(keyspace: Keyspace, call: Call): Reply {
  const count = call.number(2);
  const list = keyspace.listAt(call.key);
  const work = workOf(keyspace, call);
  const ranks = findRanks(work, list, call.bytes(3), { matchesMax: Math.abs(count), isReverse: count < 0 });
  // Removing from the end keeps the other ranks valid. Adjacent matches are removed together.
  if (count >= 0) ranks.reverse();
  let adjacent = 0;
  for (const [i, rank] of ranks.entries()) {
    adjacent += 1;
    if (ranks[i + 1] === rank - 1) continue;
    work.step();
    list.removeRange(rank, rank + adjacent);
    adjacent = 0;
  }
  return ranks.length;
}

export const listSearch: readonly KeyCommand[] = [
  { ...readsMembers, name: 'lpos', arity: -3, run: lpos },
  { ...writesMembers, name: 'linsert', arity: 5, run: linsert },
  { ...writesMembers, name: 'lrem', arity: 4, run: lrem },
];
