/** Session totals by filter, or by group, such as by Redis database. Local and in memory: not part of the replicated state. */
import {
  DATABASE_SIGN,
  databaseOf,
  type GroupTotals,
  type ListFilter,
  type Narrowed,
  prefixOf,
} from '@holdfast/protocol';
import type { MachineState } from '../machine-state.ts';
import type { SessionHead } from '../records/record-codec.ts';
import { logicalBytes } from '../records/session-record.ts';
import type { ShardCounters } from '../records/shard-counters.ts';
import type { HeadVisitor, Lister } from './lister.ts';

/** Maps a session ID to its group. There must be few groups. */
type GroupOf = (id: string) => number;

/** A sum of expiry times would exceed 2^53, so it is kept in two parts: `high * HALF + low`. */
const HALF = 2 ** 26;

interface Sums {
  count: number;
  sizeBytes: number;
  expiring: number;
  high: number;
  low: number;
}

interface Tally {
  readonly counters: ShardCounters;
  readonly groupOf: GroupOf;
  readonly groups: Promise<ReadonlyMap<number, Sums>>;
  counted?: ReadonlyMap<number, Sums>;
}

export class Census {
  readonly #state: Pick<MachineState, 'counters'>;
  readonly #lister: Lister;
  readonly #refuseScans: () => void;
  #tally: Tally | undefined;

  constructor(state: Pick<MachineState, 'counters'>, lister: Lister, refuseScans: () => void) {
    this.#state = state;
    this.#lister = lister;
    this.#refuseScans = refuseScans;
  }

  /** Counts sessions. A filter for whole databases is answered from totals, which include unswept expired sessions. */
  async count(filter: Narrowed<ListFilter>, nowMs: number, visit?: HeadVisitor): Promise<number> {
    if (Object.values(filter).every((value) => value === undefined)) return this.#state.counters.totalSessions();
    const isCounted = visit === undefined ? databasesOf(filter) : undefined;
    this.#refuseScans();
    const totals = isCounted && this.#tally?.groupOf === databaseOf ? this.known : undefined;
    if (isCounted && totals)
      return [...totals].reduce((sum, [db, { count }]) => (isCounted(db) ? sum + count : sum), 0);
    // The first totals take a scan of all databases, which the count of a small one must not wait for.
    if (isCounted) this.totals(databaseOf).catch(() => {});
    return this.#lister.count(filter, nowMs, visit);
  }

  /**
   * The non-empty groups. Expired sessions count until they are swept. The first call scans the state; after that
   * every change updates the totals, and calls with the same function read nothing.
   */
  async totals(groupOf: GroupOf): Promise<ReadonlyMap<number, GroupTotals>> {
    this.#refuseScans();
    // A restore can replace the `counters` object, which invalidates the totals.
    const { counters } = this.#state;
    if (this.#tally?.counters !== counters || this.#tally.groupOf !== groupOf) {
      this.#tally = { counters, groupOf, groups: this.#scan(counters, groupOf) };
    }
    const tally = this.#tally;
    tally.counted = await tally.groups;
    return totalsOf(tally.counted);
  }

  /** The totals for the most recent `groupOf`, or undefined if they would need a scan. */
  get known(): ReadonlyMap<number, GroupTotals> | undefined {
    const counted = this.#tally?.counters === this.#state.counters ? this.#tally.counted : undefined;
    return counted && totalsOf(counted);
  }

  async #scan(counters: ShardCounters, groupOf: GroupOf): Promise<ReadonlyMap<number, Sums>> {
    const groups = new Map<number, Sums>();
    const add = (head: SessionHead, sign: 1 | -1): void => {
      const { id, expiresAt } = head;
      const group = groupOf(id);
      let sums = groups.get(group);
      if (sums === undefined) {
        sums = { count: 0, sizeBytes: 0, expiring: 0, high: 0, low: 0 };
        groups.set(group, sums);
      }
      sums.count += sign;
      sums.sizeBytes += sign * (id.length + logicalBytes(head));
      if (expiresAt === null) return;
      const high = Math.floor(expiresAt / HALF);
      sums.expiring += sign;
      sums.high += sign * high;
      sums.low += sign * (expiresAt - high * HALF);
    };
    // The scan takes its view synchronously after this line, so every change is counted exactly once.
    counters.onChange = add;
    try {
      await this.#lister.count({}, Number.NEGATIVE_INFINITY, (_id, head) => {
        this.#refuseScans();
        add(head, 1);
      });
      return groups;
    } catch (error) {
      this.#tally = undefined;
      throw error;
    }
  }
}

/** Tests the databases that a filter selects. Undefined if it may select a part of one. */
function databasesOf({ prefix = '', scope, ...rest }: Narrowed<ListFilter>): ((db: number) => boolean) | undefined {
  if (Object.values(rest).some((value) => value !== undefined)) return undefined;
  if (scope !== undefined) return prefix + scope.prefix === '' ? (db) => db === scope.db : undefined;
  if (prefix === DATABASE_SIGN) return (db) => db !== 0;
  const named = databaseOf(prefix);
  return named > 0 && prefix === prefixOf(named) ? (db) => db === named : undefined;
}

function totalsOf(groups: ReadonlyMap<number, Sums>): Map<number, GroupTotals> {
  const totals = new Map<number, GroupTotals>();
  for (const [group, { count, sizeBytes, expiring, high, low }] of groups) {
    const meanExpiresAt = expiring === 0 ? 0 : (high * HALF + low) / expiring;
    if (count > 0) totals.set(group, { count, sizeBytes, expiring, meanExpiresAt });
  }
  return totals;
}
