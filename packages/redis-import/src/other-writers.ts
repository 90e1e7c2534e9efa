/**
 * Notices whether applications work with the imported sessions in the cluster already. Then the switch was made, and no
 * later import may bring back what they have ended.
 */

import { formatTime } from '@holdfast/base';
import { type EventPlace, invalid, isBefore, isRequestError, type SessionEvent } from '@holdfast/protocol';
import { allSessions, type ImportClient, patience } from './import-client.ts';
import { type ImportRecord, readRecords, writeRecord } from './import-records.ts';
import { isExpiryAsWritten } from './imported-sessions.ts';
import { markOf } from './mark.ts';
import { covers, keyWithin, overlap, type Scope } from './scope.ts';

/** Deletions by others that one import keeps in mind. */
const endedMax = 100_000;
const nothing = { filter: { touches: true }, waitMs: 0 } as const;

type Seen = Pick<SessionEvent, 'type' | 'id' | 'metadata' | 'timeMs'>;

export class OtherWriters {
  readonly #client: ImportClient;
  readonly #scope: Scope;
  readonly #aheadMs: () => number;
  #place: EventPlace;
  /** Sessions that this import is about to delete. */
  readonly #ownDeletions = new Set<string>();
  readonly #ended = new Set<string>();
  /** The first thing that another has done, in words. */
  change: string | undefined;

  private constructor(client: ImportClient, scope: Scope, aheadMs: () => number, place: EventPlace) {
    this.#client = client;
    this.#scope = scope;
    this.#aheadMs = aheadMs;
    this.#place = place;
  }

  /**
   * @param aheadMs by how much the clock of the Redis is ahead of the cluster's
   * @param isAsked the import is wanted although others have changed something
   * @returns `isFirst`: nothing of this was imported before
   * @throws {RequestError} VALIDATION when others have changed something since an earlier import
   */
  static async begin(
    client: ImportClient,
    scope: Scope,
    aheadMs: () => number,
    isAsked: boolean,
  ): Promise<{ others: OtherWriters; isFirst: boolean }> {
    const now = (await client.execute<'watch'>({ type: 'watch', from: null, ...nothing }, patience)).next;
    const earlier = (await readRecords(client)).filter((record) => overlap(record.scope, scope));
    if (!isAsked) await refuseLate(client, earlier, scope, aheadMs);
    const others = new OtherWriters(client, scope, aheadMs, now);
    await others.#write(true);
    return { others, isFirst: earlier.length === 0 };
  }

  /** Whether somebody else has deleted this session since the import began. */
  hasEnded(id: string): boolean {
    return this.#ended.has(id);
  }

  willDelete(id: string): void {
    this.#ownDeletions.add(id);
  }

  /** Learns what others did. Nothing of this import may be on its way. @throws {RequestError} */
  async look(): Promise<void> {
    try {
      this.#place = await eventsFrom(this.#client, this.#place, (event) => {
        if (!isByOthers(event, this.#scope, this.#aheadMs()) || this.#ownDeletions.has(event.id)) return;
        this.change ??= inWords(event);
        if (event.type !== 'delete') return;
        this.#ended.add(event.id);
        if (this.#ended.size > endedMax) throw switched(this.change);
      });
    } catch (error) {
      if (!isRequestError(error) || error.code !== 'COMPACTED') throw error;
      // This import has written more than the cluster tells of.
      this.#place = (await this.#client.execute<'watch'>({ type: 'watch', from: null, ...nothing }, patience)).next;
    }
    this.#ownDeletions.clear();
  }

  /** Leaves word for later imports. */
  async end(): Promise<void> {
    await this.look();
    await this.#write(false);
  }

  #write(isOpen: boolean): Promise<void> {
    return writeRecord(this.#client, { scope: this.#scope, place: this.#place, isOpen, change: this.change });
  }
}

async function refuseLate(
  client: ImportClient,
  earlier: readonly ImportRecord[],
  scope: Scope,
  aheadMs: () => number,
): Promise<void> {
  const latest = earlier.reduce<ImportRecord | undefined>(
    (found, record) => (found === undefined || isBefore(found.place, record.place) ? record : found),
    undefined,
  );
  // Since it ended in order no import has written anything here: whatever happened was somebody else.
  const isLeftAlone = latest !== undefined && !latest.isOpen && covers(latest.scope, scope);
  for (const { place, change } of isLeftAlone ? [latest] : earlier) {
    if (change !== undefined) throw switched(change);
    await refuseChangesSince(client, place, isLeftAlone, scope, aheadMs);
  }
}

async function refuseChangesSince(
  client: ImportClient,
  place: EventPlace,
  isLeftAlone: boolean,
  scope: Scope,
  aheadMs: () => number,
): Promise<void> {
  const judge = (event: Seen) => {
    if (isByOthers(event, scope, aheadMs())) throw switched(inWords(event));
  };
  try {
    await eventsFrom(client, place, (event) => {
      if (event.type === 'expire' || keyWithin(scope, event.id) === undefined) return;
      if (isLeftAlone) throw switched(inWords(event));
      if (event.type !== 'delete' || markOf(event.metadata) === undefined) judge(event);
    });
  } catch (error) {
    if (!isRequestError(error) || error.code !== 'COMPACTED') throw error;
    // Too much has happened for the cluster to tell all of it: what is left of it shows in the sessions.
    await sessionsSince(client, place, judge);
  }
}

function switched(change: string): Error {
  return invalid(
    `applications work with these sessions in Holdfast already: ${change}. Nothing was imported`,
    'after the switch Redis is out of date; to bring in what is missing here all the same, add --again',
  );
}

function inWords({ type, id, timeMs }: Seen): string {
  const done = { create: 'created', update: 'changed', delete: 'deleted', touch: 'extended', expire: 'ended' }[type];
  return `${id} was ${done} ${formatTime(timeMs)}`;
}

/** An import marks what it writes, and never extends a session without writing it. */
function isByOthers({ type, id, metadata }: Seen, scope: Scope, aheadMs: number): boolean {
  if (type === 'expire' || keyWithin(scope, id) === undefined) return false;
  const mark = markOf(metadata);
  return type === 'delete' || type === 'touch' || mark === undefined || !isExpiryAsWritten(metadata, mark, aheadMs);
}

/** @returns where to go on */
async function eventsFrom(client: ImportClient, from: EventPlace, onEvent: (event: Seen) => void): Promise<EventPlace> {
  for (let place = from; ; ) {
    const { events, next } = await client.execute<'watch'>({ type: 'watch', from: place, ...nothing }, patience);
    for (const event of events) onEvent(event);
    if (events.length === 0 || !isBefore(place, next)) return next;
    place = next;
  }
}

async function sessionsSince(
  client: ImportClient,
  { revision }: EventPlace,
  onSession: (seen: Seen) => void,
): Promise<void> {
  for await (const items of allSessions(client)) {
    for (const { id, metadata } of items) {
      const isLater = metadata.revision >= revision || markOf(metadata) !== undefined;
      if (isLater) onSession({ type: 'update', id, metadata, timeMs: metadata.lastAccessedAt });
    }
  }
}
