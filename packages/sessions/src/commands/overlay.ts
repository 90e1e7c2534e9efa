import { copyOf } from '@holdfast/base';
import { type Effect, type Failure, IdMap, isRequestError, type SessionMetadata } from '@holdfast/protocol';
import type { PageStore } from '../collections/hidden-records.ts';
import type { ReadPage } from '../collections/pager.ts';
import { hashId } from '../hash.ts';
import { QuotaCharge } from '../quotas/quota-charge.ts';
import { metadataOf } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';
import type { Context } from './context.ts';
import { applyEffects, checkEffects } from './effects-command.ts';
import type { SessionChanges } from './session-changes.ts';

/**
 * A view of the applied state plus uncommitted effects (the writes of Redis commands). It leaves the state unchanged,
 * and is valid until the next log entry is applied.
 */
export class Overlay implements SessionChanges {
  /** The state's revision once the effects so far are applied. */
  revision: number;
  /** The changed sessions by ID. Undefined marks a removed session. */
  readonly changed = new IdMap<SessionRecord | undefined>();
  /** By ID, whether the latest removal of the session was a deletion under a policy. */
  readonly #isDeleted = new IdMap<boolean>();
  readonly #pages = new Map<string, Uint8Array | undefined>();
  readonly #context: Context;
  readonly #charge: QuotaCharge;
  #hasChanged = false;

  /** @param timeMs the log time at which the effects will be applied */
  constructor(context: Context, timeMs: number) {
    const pages: PageStore = {
      read: this.readPage,
      write: (id, data) => void this.#pages.set(id, data),
      counters: { ...context.pages.counters },
    };
    this.#charge = new QuotaCharge(context.state.quotas);
    const times = { ...context.times, timeMs };
    this.#context = { ...context, changes: this, pages, times, pendingCharge: this.#charge };
    this.revision = context.state.revision;
  }

  /** Why a quota would refuse these effects after the earlier ones; undefined if none would. */
  quotaRefusal(operations: readonly Effect[]): Failure | undefined {
    const { quotas } = this.#context.state;
    const isCovered = (effect: Effect) =>
      effect.type === 'collection'
        ? quotas.covers(effect.store.id)
        : effect.type === 'store' && quotas.covers(effect.id);
    if (!operations.some(isCovered)) return undefined;
    try {
      checkEffects(this.#context, operations);
      return undefined;
    } catch (error) {
      if (!isRequestError(error)) throw error;
      // The state machine reports all other refusals.
      return error.code === 'QUOTA_EXCEEDED' ? error.failure : undefined;
    }
  }

  /** @throws {RequestError} VALIDATION, TOO_LARGE or QUOTA_EXCEEDED, leaving the overlay and its revision unchanged */
  apply(operations: readonly Effect[]): void {
    applyEffects(this.#context, operations);
    if (this.#hasChanged) this.revision += 1;
    this.#hasChanged = false;
  }

  get(id: string, idHash = hashId(id)): SessionRecord | undefined {
    return this.changed.has(id) ? this.changed.get(id) : this.#context.records.evictAndGet(id, idHash);
  }

  peek(id: string, idHash: number): SessionRecord | undefined {
    return this.get(id, idHash);
  }

  readonly readPage: ReadPage = (id) =>
    this.#pages.has(id) ? this.#pages.get(id) : this.#context.records.evictAndGet(id, hashId(id))?.data;

  /** Whether a policy keeps this ID from being created once the effects so far are applied. */
  staysDeleted(id: string): boolean {
    const { deletions, times } = this.#context;
    if (this.get(id) !== undefined) return false;
    return this.#isDeleted.get(id) ?? deletions.find(id, hashId(id), times.timeMs) !== undefined;
  }

  /** Effects create no deleted session, because the leader has asked `staysDeleted` while it computed them. */
  policyKeepingDeleted(): undefined {
    return undefined;
  }

  drop(): never {
    throw new Error('effects are not dropped');
  }

  userIndexOf(): never {
    throw new Error('effects have no user limits');
  }

  put(before: SessionRecord | undefined, after: SessionRecord): SessionMetadata {
    this.#charge.replace(after.id, before, after);
    // Copy the data, because after a touch it is a view of memory that the record store may reuse.
    this.changed.set(after.id, { ...after, data: copyOf(after.data) });
    this.#hasChanged = true;
    return metadataOf(after);
  }

  remove(before: SessionRecord): void {
    this.#charge.replace(before.id, before, undefined);
    this.changed.set(before.id, undefined);
    const { deletions, times } = this.#context;
    this.#isDeleted.set(before.id, deletions.policyOfRemoval(before, times.timeMs) !== undefined);
    this.#hasChanged = true;
  }
}
