/**
 * Most web requests save their session unchanged, only to postpone its expiry. If the key's policy has `touchAfter`, and
 * the expiry would move by less than that, a linearizable read answers the write, and nothing is logged.
 *
 * The local state predicts the result, so a write that changes something waits for no read. A skipped write takes effect
 * at its read. Writes of one key must still take effect in the order of their arrival, or an unchanged value would
 * overwrite a change. So it is proposed after all if an earlier write names its key, or as soon as a later one does.
 */
import { Threshold } from '@holdfast/base';
import {
  type BatchCommand,
  bufferOf,
  databaseOf,
  decodeBatch,
  keyOf,
  operationCodes,
  type PolicySettings,
  type Refresh,
  TOUCH_AFTER_PERCENT_MAX,
  type ViewQuery,
} from '@holdfast/protocol';
import { isLive, type SessionRecord } from '@holdfast/sessions';
import type { Core } from '../core.ts';
import type { ReadCounter } from '../maintenance/read-counter.ts';
import type { LeaseReads } from '../reads/lease-reads.ts';
import type { Clock } from '../time/clock.ts';
import type { Writes } from './writes.ts';

/** If the read takes longer, as in an election, the write is proposed after all. */
const readMs = new Threshold('replica.skipReadMs', 250, [1, 20]);
/** With more pending bytes than this to search, nothing is skipped. Such a load shares each commit among many writes. */
const searchedBytes = new Threshold('replica.skipSearchedBytes', 32_768, [64, 2_048]);
/** Limits the writes that wait for their reads, because each other write is searched for their keys. */
const waitingMax = new Threshold('replica.waitingSkipsMax', 256, [1, 2]);
/** Only the end of a key is searched for, which its ID shares. A chance match merely costs a write. */
const SEARCHED_KEY_BYTES = 32;

interface SkippedWritesPorts extends Core {
  readonly clock: Clock;
  readonly writes: Writes;
  readonly reads: LeaseReads;
  readonly accesses: ReadCounter;
}

interface WaitingWrite {
  readonly key: Buffer;
  readonly done: (isSkipped: boolean) => void;
}

export class SkippedWrites {
  readonly #ports: SkippedWritesPorts;
  /** The writes that wait for their reads, oldest first. */
  readonly #waiting = new Set<WaitingWrite>();

  constructor(ports: SkippedWritesPorts) {
    this.#ports = ports;
  }

  trySkip(write: Refresh, done: (isSkipped: boolean) => void): boolean {
    const { machine, clusterClock, clock, reads, accesses } = this.#ports;
    if (this.#unchangedRecord(write, Math.max(clusterClock.nowMs(), machine().logTimeMs)) === undefined) return false;
    const key = keyOf(databaseOf(write.id), write.id)?.subarray(-SEARCHED_KEY_BYTES);
    // A binary key has other bytes in its ID than in a Redis command.
    if (key === undefined || !Buffer.from(write.id).includes(key)) return false;
    if (waitingMax.isReachedBy(this.#waiting.size) || this.#mayBePending(key)) return false;
    const waiting = { key, done };
    let isSkipped = false;
    const read: ViewQuery['read'] = (view) => {
      const isFound = view.read(write.id, false) !== null;
      const record = isFound && this.#waiting.has(waiting) ? this.#unchangedRecord(write, view.nowMs) : undefined;
      isSkipped = record !== undefined;
      if (record !== undefined) accesses.see(record, view.nowMs);
      return {};
    };
    const reply = (): void => {
      if (isSkipped) machine().policies.policyOf(write.id)?.countSkip();
      this.#end(waiting, isSkipped);
    };
    const fail = (): void => {
      readMs.hits += 1;
      this.#end(waiting, false);
    };
    this.#waiting.add(waiting);
    reads.submit({
      query: { type: 'view', stale: false, commands: 0, ids: [write.id], read },
      deadlineMs: clock.monotonicMs() + readMs.value,
      target: { reply, fail },
      number: 0,
    });
    return true;
  }

  beforeWrite(body: Uint8Array): void {
    if (this.#waiting.size === 0) return;
    const bytes = bufferOf(body);
    const earlier = [...this.#waiting].filter(
      ({ key }) => searchedBytes.isExceededBy(bytes.length) || bytes.includes(key),
    );
    // Proposing one of them calls this method again, which must not propose a later one first.
    for (const waiting of earlier) this.#waiting.delete(waiting);
    for (const { done } of earlier) done(false);
  }

  /** A write that is not skipped is proposed with the others that wait for its key, oldest first. */
  #end(waiting: WaitingWrite, isSkipped: boolean): void {
    if (!this.#waiting.has(waiting)) return;
    if (isSkipped && this.#waiting.delete(waiting)) waiting.done(true);
    else this.beforeWrite(waiting.key);
  }

  /** The key's session, if the write can be skipped at this log time. */
  #unchangedRecord({ id, data, ttlMs, isAbsolute }: Refresh, nowMs: number): SessionRecord | undefined {
    const machine = this.#ports.machine();
    const policy = machine.policies.policyOf(id)?.settings;
    if (policy === undefined || (policy.touchAfterMs ?? policy.touchAfterPercent) === undefined) return undefined;
    const record = machine.get(id);
    if (record === undefined || !isLive(record, nowMs) || record.lifetimeMs !== null) return undefined;
    if (data !== undefined && !holds(record, data)) return undefined;
    const leftMs = ttlMs !== null && isAbsolute === true ? ttlMs - machine.wallOffsetMs - nowMs : ttlMs;
    return keepsExpiry(record, leftMs, nowMs, policy) ? record : undefined;
  }

  /** Searches the pending commands for the key's bytes, which is much cheaper than decoding them. */
  #mayBePending(key: Buffer): boolean {
    const { raft, machine, writes } = this.#ports;
    const from = machine().appliedIndex + 1;
    const entries = raft.entriesFrom(from, searchedBytes.value) ?? [];
    if (from + entries.length <= raft.lastIndex) return true;
    const payloads = entries.flatMap(({ type, data }) => (type === 'EntryNormal' && data.length > 0 ? [data] : []));
    let sizeBytes = 0;
    for (const { operationCode, body } of commandsOf(payloads, writes)) {
      sizeBytes += body.length;
      if (searchedBytes.isExceededBy(sizeBytes)) return true;
      if (operationCode !== operationCodes.access && bufferOf(body).includes(key)) return true;
    }
    return false;
  }
}

/** The commands of these log entries, and those that wait on this node to enter the log. */
function* commandsOf(payloads: readonly Uint8Array[], { sequencer, proposals }: Writes): Generator<BatchCommand> {
  for (const payload of payloads) yield* decodeBatch(payload).commands;
  for (const payload of sequencer.heldPayloads()) yield* decodeBatch(payload).commands;
  yield* proposals.pendingCommands();
}

/** Whether a SET of this value would change neither the data nor the tags. */
function holds(record: SessionRecord, data: Uint8Array): boolean {
  if (record.collectionBytes > 0 || record.tags.length > 0 || record.sizeBytes !== data.length) return false;
  return Buffer.compare(record.data, data) === 0;
}

/** Whether a new TTL would postpone the expiry by less than the policy allows, or not at all. */
function keepsExpiry(record: SessionRecord, ttlMs: number | null, nowMs: number, policy: PolicySettings): boolean {
  if (ttlMs === null || record.ttlMs === null || record.expiresAt === null)
    return ttlMs === null && record.expiresAt === null;
  const { touchAfterMs = Number.POSITIVE_INFINITY, touchAfterPercent = TOUCH_AFTER_PERCENT_MAX } = policy;
  const allowedMs = Math.min(touchAfterMs, (ttlMs * touchAfterPercent) / 100);
  const postponedMs = nowMs + ttlMs - record.expiresAt;
  // A native touch restarts the stored TTL, so that must stay nearly the same too.
  return postponedMs >= 0 && postponedMs < allowedMs && Math.abs(ttlMs - record.ttlMs) < allowedMs;
}
