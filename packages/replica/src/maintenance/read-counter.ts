import type { SessionMachine, SessionRecord } from '@holdfast/sessions';
import { AccessCounter, type AccessCounterPorts, type UncountedReads } from './access-counter.ts';

/**
 * Counts this node's reads of each session, and replicates most counts in batches. A quota may evict sessions that were
 * never read, so the first read of such a session goes to a separate counter, which replicates it at once.
 */
export class ReadCounter {
  readonly #machine: () => SessionMachine;
  readonly #batched: AccessCounter;
  readonly #first: AccessCounter;

  constructor(ports: AccessCounterPorts, machine: () => SessionMachine) {
    this.#machine = machine;
    this.#batched = new AccessCounter(ports);
    this.#first = new AccessCounter({ ...ports, intervalMs: 0 });
  }

  /** Whether a linearizable read of the session must wait for `replicateFirstReads`. */
  isFirstRead(record: SessionRecord): boolean {
    return this.#machine().quotas.awaitsFirstRead(record);
  }

  /** Resolves to true once the first reads counted so far are applied here. */
  replicateFirstReads(): Promise<boolean> {
    return this.#first.flush();
  }

  count(record: SessionRecord, nowMs: number): void {
    this.#counterOf(record).count(record, nowMs);
  }

  /** Returns a function that counts the read later. Copies the fields, as `record` is valid only until the next lookup. */
  deferredCount(record: SessionRecord, nowMs: number): () => void {
    const { id, idHash, createdRevision, sizeBytes } = record;
    const counter = this.#counterOf(record);
    return () => counter.count({ id, idHash, createdRevision, sizeBytes }, nowMs);
  }

  see(record: SessionRecord, nowMs: number): void {
    this.#batched.see(record, nowMs);
  }

  pending(record: SessionRecord): UncountedReads {
    const batched = this.#batched.pending(record);
    if (this.#first.isEmpty) return batched;
    const first = this.#first.pending(record);
    return {
      count: batched.count + first.count,
      lastAccessedAt: Math.max(batched.lastAccessedAt, first.lastAccessedAt),
    };
  }

  async stop(): Promise<void> {
    await Promise.all([this.#batched.stop(), this.#first.stop()]);
  }

  #counterOf(record: SessionRecord): AccessCounter {
    return this.isFirstRead(record) ? this.#first : this.#batched;
  }
}
