import { Threshold } from '@holdfast/base';
import { CACHED_OUTPUT_BYTES_MAX, type EffectsResult, limits } from '@holdfast/protocol';
import type { Reply } from '../types.ts';

const bytesMax = new Threshold('sessions.longOutputBytes', 16 * 1_048_576, [512, 16_384]);
/** Longer outputs are not cached. An output holds all Redis replies to one request, so this exceeds the largest value. */
const OUTPUT_BYTES_MAX = limits.valueBytesMax + 1_048_576;
/** An output above this share of the cache first evicts other large outputs, so that the small ones survive. */
const LARGE_SHARE = 1 / 4;
/** The memory overhead of each cached output. */
const OVERHEAD_BYTES = 256;
/** How long an output is cached: longer than any node or proxy retries a request. */
const KEPT_MS = 30_000;

interface LongOutput {
  readonly client: string;
  readonly sequence: number;
  readonly timeMs: number;
  readonly bytes: Uint8Array;
}

/**
 * The Redis replies that are too long for the deduplication table. Every node sees each of them in the log, and keeps it
 * until it is acknowledged, expires or is evicted, so that a retry through any node can still get its reply.
 *
 * This is a cache and no part of the replicated state: checkpoints and snapshots omit it, and no decision depends on it.
 */
export class LongOutputs {
  /** Oldest first. */
  readonly #all = new Set<LongOutput>();
  readonly #byClient = new Map<string, Map<number, LongOutput>>();
  #sizeBytes = 0;

  /** Keeps the output of a write that was just applied, if the output is long. */
  add(client: string, sequence: number, reply: Reply, timeMs: number): void {
    const output = appliedEffects(reply)?.output;
    if (!output || output.length <= CACHED_OUTPUT_BYTES_MAX || output.length > OUTPUT_BYTES_MAX) return;
    // Copy the output, because a view of it would keep the whole log entry in memory.
    const cached = { client, sequence, timeMs, bytes: new Uint8Array(output) };
    this.#all.add(cached);
    this.#byClient.set(client, (this.#byClient.get(client) ?? new Map<number, LongOutput>()).set(sequence, cached));
    this.#sizeBytes += output.length + OVERHEAD_BYTES;
    if (isLarge(cached)) this.#evict([...this.#all].filter((other) => other !== cached && isLarge(other)));
    this.#evict(this.#all);
  }

  #evict(candidates: Iterable<LongOutput>): void {
    for (const oldest of candidates) {
      if (!bytesMax.isExceededBy(this.#sizeBytes)) break;
      this.#remove(oldest);
    }
  }

  /** Puts the output back into a reply from the deduplication table, if the output is still here. */
  complete(client: string, sequence: number, reply: Reply): Reply {
    const output = this.#byClient.get(client)?.get(sequence)?.bytes;
    if (output === undefined || appliedEffects(reply) === undefined) return reply;
    return { ok: true, operation: 'effects', answer: { outcome: 'applied', output } };
  }

  acknowledge(client: string, lowestUnanswered: number): void {
    if (this.#sizeBytes === 0) return;
    // Retries can put outputs out of sequence order. If the loop then stops too early, a later call removes the rest.
    for (const cached of this.#byClient.get(client)?.values() ?? []) {
      if (cached.sequence >= lowestUnanswered) break;
      this.#remove(cached);
    }
  }

  expire(timeMs: number): void {
    if (this.#sizeBytes === 0) return;
    for (const oldest of this.#all) {
      if (timeMs - oldest.timeMs < KEPT_MS) break;
      this.#remove(oldest);
    }
  }

  #remove(cached: LongOutput): void {
    const own = this.#byClient.get(cached.client);
    own?.delete(cached.sequence);
    if (own?.size === 0) this.#byClient.delete(cached.client);
    this.#all.delete(cached);
    this.#sizeBytes -= cached.bytes.length + OVERHEAD_BYTES;
  }
}

function isLarge({ bytes }: LongOutput): boolean {
  return bytes.length > LARGE_SHARE * bytesMax.value;
}

function appliedEffects(reply: Reply): EffectsResult | undefined {
  const answer = reply.ok && reply.operation === 'effects' ? (reply.answer as EffectsResult) : undefined;
  return answer?.outcome === 'applied' ? answer : undefined;
}
