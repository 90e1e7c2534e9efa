/** Collects the IDs of changed sessions from the cluster's event history, which is the same on every node. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type EventCursor, type EventFilter, isBefore, RECOVERY_REVISION_GAP } from '@holdfast/protocol';
import { type ClusterClient, currentPosition, ignoring, requestOptions } from '../cluster-client.ts';
import { PENDING_MAX } from '../migration.ts';

/** `touch`: only the expiry has moved. */
export type Change = 'write' | 'touch';

/** The cluster keeps few events, so they are polled in the background, even while a long copy runs. */
const POLL_MS = 25;

export class ChangeCollector {
  readonly #client: ClusterClient;
  readonly #includes: (id: string) => boolean;
  readonly #filters: readonly EventFilter[];
  /** Oldest change first. */
  readonly #pending = new Map<string, Change>();
  /** All events before this cursor have been seen. */
  #position: EventCursor = { revision: 0, order: 0 };
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  /** Set when changes may have been missed. */
  needsFullSync = true;
  /** Incremented for each change seen, and whenever changes may have been missed. */
  writes = 0;
  idleSinceMs = Date.now();

  /** @param filters must be disjoint */
  constructor(client: ClusterClient, filters: readonly EventFilter[], includes: (id: string) => boolean) {
    this.#client = client;
    this.#filters = filters.map((filter) => ({ ...filter, touches: true }));
    this.#includes = includes;
    void this.#pollUntilClosed();
  }

  get size(): number {
    return this.#pending.size;
  }

  /** Called at the start of a full sync, which covers all earlier changes. */
  reset(): Promise<void> {
    return this.#inTurn(async () => {
      this.#position = await currentPosition(this.#client);
      this.#pending.clear();
      this.needsFullSync = false;
    });
  }

  /** Collects all changes that were acknowledged before this call. */
  poll(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.needsFullSync) return;
      const end = await currentPosition(this.#client);
      // A revision jump this large means a recovery from a lost quorum, which may have discarded writes without an
      // event.
      if (end.revision - this.#position.revision > RECOVERY_REVISION_GAP / 2) return this.#loseTrack();
      for (const filter of this.#filters) await this.#read(filter, end);
      this.#position = end;
    });
  }

  take(count: number): [id: string, change: Change][] {
    const changes: [string, Change][] = [];
    for (const change of this.#pending) {
      if (changes.length === count) break;
      this.#pending.delete(change[0]);
      changes.push(change);
    }
    return changes;
  }

  close(): void {
    this.#isClosed = true;
  }

  async #read(filter: EventFilter, end: EventCursor): Promise<void> {
    for (let from = this.#position; isBefore(from, end);) {
      const query = { type: 'watch', from, filter, waitMs: 0 } as const;
      // COMPACTED means that the events are gone, because they are too old or a restore has emptied the history.
      const page = await ignoring('COMPACTED', this.#client.execute<'watch'>(query, requestOptions));
      if (page === undefined || this.#pending.size > PENDING_MAX) return this.#loseTrack();
      for (const event of page.events) {
        // An `expire` event needs no copying, because the key in Redis has the same expiry.
        if (event.type === 'expire' || !isBefore(event, end) || !this.#includes(event.id)) continue;
        this.#pending.set(event.id, event.type === 'touch' ? (this.#pending.get(event.id) ?? 'touch') : 'write');
        this.#countWrite();
      }
      from = page.next;
    }
  }

  #loseTrack(): void {
    this.#pending.clear();
    this.needsFullSync = true;
    this.#countWrite();
  }

  #countWrite(): void {
    this.writes += 1;
    this.idleSinceMs = Date.now();
  }

  #inTurn(task: () => Promise<void>): Promise<void> {
    const result = this.#queue.then(task);
    this.#queue = result.catch(() => {});
    return result;
  }

  async #pollUntilClosed(): Promise<void> {
    while (!this.#isClosed) {
      // A failure is safe to ignore: the next poll reads the same events. If it persists, the exporter sees it when it
      // calls `poll`.
      await this.poll().catch(() => {});
      await sleep(POLL_MS);
    }
  }
}
