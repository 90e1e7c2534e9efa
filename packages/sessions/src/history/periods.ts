/** Which revisions a node's history covers, and which ones it should copy from other members. */
import { Threshold } from '@holdfast/base';
import type { HistoryPage } from './history-page.ts';

/** Each gap that no member can fill leaves one more period. Beyond this number, the oldest gap is given up. */
const periodsMax = new Threshold('sessions.historyPeriodsMax', 64, [1, 3]);

/** The revisions after `afterRevision`, up to and including `revision`. */
export interface RevisionRange {
  readonly afterRevision: number;
  readonly revision: number;
}

/** A range of revisions of which a history has every ending. */
export interface Period extends RevisionRange {
  /**
   * Every session that ended at or after this log time has a revision after `afterRevision`. Null until the node has
   * applied an entry in the period.
   */
  readonly sinceMs: number | null;
}

export class Periods {
  #floorRevision: number;
  /** Oldest first, with a gap between any two. The period in which the node records has the `revision` Infinity. */
  #all: Period[];

  constructor(floorRevision: number, all: readonly Period[]) {
    this.#floorRevision = floorRevision;
    this.#all = [...all];
  }

  /** The endings up to this revision were erased, or dropped at a limit, so they must not be copied back. */
  get floorRevision(): number {
    return this.#floorRevision;
  }

  /** Whether the newest period has a start time. */
  get hasBegun(): boolean {
    return this.#all.at(-1)?.sinceMs !== null;
  }

  /** The periods of a node whose state has this revision, oldest first. */
  upTo(revision: number): Period[] {
    return this.#all.map((period) => (period.revision > revision ? { ...period, revision } : period));
  }

  /** The ranges above the floor that no period covers, newest first. */
  gaps(): RevisionRange[] {
    return this.#all
      .map((next, at) => ({
        afterRevision: this.#all[at - 1]?.revision ?? this.#floorRevision,
        revision: next.afterRevision,
      }))
      .filter(({ afterRevision, revision }) => afterRevision < revision)
      .reverse();
  }

  /** Sets the start time of the newest period. */
  begin(sinceMs: number): void {
    this.#all.push({ ...(this.#all.pop() as Period), sinceMs });
  }

  /** Adds a period, and joins it with those that it touches. */
  add(added: Period): void {
    const joined: Period[] = [];
    for (const period of [...this.#all, added].sort((left, right) => left.afterRevision - right.afterRevision)) {
      const last = joined.at(-1);
      if (last === undefined || last.revision < period.afterRevision) joined.push(period);
      else joined[joined.length - 1] = union(last, period);
    }
    // A period in which the node applied nothing would only divide a gap in two.
    this.#all = joined.filter((period) => period.sinceMs !== null || period === joined.at(-1));
    while (periodsMax.isExceededBy(this.#all.length)) this.#floorRevision = (this.#all.shift() as Period).revision;
  }

  /** Ends the coverage of the oldest page, which is being dropped, and of everything before it. */
  drop({ lastRevision, endedAtMax }: HistoryPage): void {
    this.#floorRevision = Math.max(this.#floorRevision, lastRevision);
    this.#all = this.#all
      .filter(({ revision }) => revision >= lastRevision)
      .map(({ afterRevision, revision, sinceMs }) => ({
        afterRevision: Math.max(afterRevision, lastRevision),
        revision,
        sinceMs: sinceMs === null ? null : Math.max(sinceMs, endedAtMax + 1),
      }));
  }
}

function union(earlier: Period, later: Period): Period {
  const times = [earlier.sinceMs, later.sinceMs].filter((timeMs) => timeMs !== null);
  return {
    afterRevision: earlier.afterRevision,
    revision: Math.max(earlier.revision, later.revision),
    sinceMs: times.length === 0 ? null : Math.min(...times),
  };
}
