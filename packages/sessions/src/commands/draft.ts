import { RequestError, type SessionMetadata } from '@holdfast/protocol';
import type { Policy } from '../policies/policy-table.ts';
import { QuotaCharge } from '../quotas/quota-charge.ts';
import { hasOverflowRow } from '../records/record-codec.ts';
import { isLive, metadataOf, withData } from '../records/session-record.ts';
import type { UserIndex } from '../records/user-indexes.ts';
import type { SessionRecord } from '../types.ts';
import type { Context } from './context.ts';
import type { RemovalCause } from './end-causes.ts';
import { eventDataBytes, type PutKind, type SessionChanges, type Step } from './session-changes.ts';
import { writtenBytesOf } from './work-meter.ts';

const noData = new Uint8Array(0);

/**
 * Buffers a transaction's changes. Until `commit`, they are visible only to later operations of the same transaction.
 * If a session changes several times, large data of its intermediate versions may be dropped.
 */
export class Draft implements SessionChanges {
  readonly #context: Context;
  readonly #steps: Step[] = [];
  /** The latest buffered change of each session, by ID. */
  readonly #lastSteps = new Map<string, Step>();
  /** The bytes of intermediate versions' data that are kept for watchers, who receive it in delete or expire events. */
  #endedBytes = 0;
  readonly #drops: (readonly [id: string, idHash: number])[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  get(id: string, idHash: number): SessionRecord | undefined {
    const record = this.peek(id, idHash);
    this.#context.work.charge(record?.sizeBytes ?? 0);
    return record;
  }

  peek(id: string, idHash: number): SessionRecord | undefined {
    const last = this.#lastSteps.get(id);
    return last === undefined ? this.#context.changes.peek(id, idHash) : last.after;
  }

  userIndexOf(user: string): UserIndex {
    const { ids, untracked } = this.#context.changes.userIndexOf(user);
    const drafted = new Set(ids);
    for (const { before, after } of this.#steps) {
      if (before?.user === user) drafted.delete(before.id);
      if (after?.user === user) drafted.add(after.id);
    }
    return { ids: [...drafted], untracked };
  }

  put(before: SessionRecord | undefined, after: SessionRecord, kind: PutKind = 'write'): SessionMetadata {
    this.#context.work.charge(writtenBytesOf(after));
    this.#add(after.id, { before, after, kind, isReplaced: false });
    return metadataOf(after);
  }

  remove(before: SessionRecord, cause: RemovalCause): void {
    this.#add(before.id, { before, after: undefined, kind: 'write', isReplaced: false, cause });
  }

  policyKeepingDeleted(id: string, idHash: number): Policy | undefined {
    return this.#context.changes.policyKeepingDeleted(id, idHash);
  }

  drop(id: string, idHash: number): void {
    this.#drops.push([id, idHash]);
  }

  /** @throws {RequestError} QUOTA_EXCEEDED, with nothing changed */
  commit(): void {
    this.#checkQuotas();
    for (const [id, idHash] of this.#drops) this.#context.applied.drop(id, idHash);
    this.#lastSteps.clear();
    // Each step is released once it is written, so that the data is not in memory twice.
    const steps = this.#steps.reverse();
    for (let step = steps.pop(); step !== undefined; step = steps.pop()) this.#context.applied.applyStep(step);
  }

  #checkQuotas(): void {
    const { quotas } = this.#context.state;
    if (quotas.all.length === 0) return;
    const charge = new QuotaCharge(quotas);
    for (const { before, after } of this.#steps) charge.replace((after ?? before)?.id ?? '', before, after);
    const refusal = charge.refusal();
    if (refusal !== undefined) throw new RequestError(refusal);
  }

  #add(id: string, step: Step): void {
    this.#context.applied.chargeMove(step.before?.user ?? null, step.after?.user ?? null);
    const last = this.#lastSteps.get(id);
    this.#steps.push(step);
    this.#lastSteps.set(id, step);
    if (last?.after === undefined) return;
    const { after: replaced } = last;
    last.isReplaced = true;
    // Drop the data of a large replaced version to save memory. A collection's data stays, because it locates the pages
    // to free.
    if (!hasOverflowRow(replaced) || replaced.collectionBytes > 0) return;
    const isEnded = step.after === undefined || !isLive(replaced, this.#context.times.timeMs);
    if (isEnded && !eventDataBytes.isExceededBy(this.#endedBytes + replaced.sizeBytes)) {
      this.#endedBytes += replaced.sizeBytes;
      return;
    }
    last.after = withData(replaced, noData);
    step.before = last.after;
  }
}
