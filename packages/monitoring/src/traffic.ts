import type { ClientTraffic } from '@holdfast/protocol';
import { mergeClients, OTHER } from './traffic-report.ts';

/** Who sent a request: the name of its token, and its network address. */
export interface Caller {
  readonly name: string;
  readonly address: string;
}

class Counts {
  requests = 0;
  errors = 0;
  receivedBytes = 0;
  sentBytes = 0;
  executionMs = 0;
}

/**
 * Bounds the counters of one interval. Once this many exist, new clients are counted by host instead of by address.
 * Once twice as many exist, new hosts share one `OTHER` counter per token.
 */
const ADDRESSES_MAX = 2_048;
/** The number of past ten-second intervals to keep. With the current interval, they cover the last minute. */
const INTERVALS_KEPT = 5;

interface Interval {
  readonly fromMs: number;
  /** Despite their names, the `PerSecond` fields of these rows hold the interval's totals. */
  readonly clients: readonly ClientTraffic[];
}

/** Requests, errors, bytes and execution time by token and client, over the last minute. */
export class Traffic {
  readonly #nowMs: () => number;
  /** By token and address. */
  #current = new Map<string, Map<string, Counts>>();
  #size = 0;
  #fromMs: number;
  #earlier: Interval[] = [];
  #lastCaller: Caller | undefined;
  #lastCounts = new Counts();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#fromMs = nowMs();
  }

  /** The caller's counters for the current interval, which the next call of `turn` ends. */
  of(caller: Caller): Counts {
    if (caller !== this.#lastCaller) {
      this.#lastCaller = caller;
      this.#lastCounts = this.#current.get(caller.name)?.get(caller.address) ?? this.#add(caller);
    }
    return this.#lastCounts;
  }

  /** To be called every ten seconds. */
  turn(): void {
    this.#earlier = [...this.#earlier, { fromMs: this.#fromMs, clients: this.#totals() }].slice(-INTERVALS_KEPT);
    this.#fromMs = this.#nowMs();
    this.#current = new Map();
    this.#size = 0;
    this.#lastCaller = undefined;
  }

  /** One row for each of the busiest clients, and one row per token for its remaining clients. */
  get clients(): readonly ClientTraffic[] {
    const seconds = Math.max(1, (this.#nowMs() - (this.#earlier[0]?.fromMs ?? this.#fromMs)) / 1_000);
    return mergeClients([...this.#earlier.flatMap(({ clients }) => clients), ...this.#totals()], seconds);
  }

  #add({ name, address }: Caller): Counts {
    const byAddress = this.#current.get(name) ?? new Map<string, Counts>();
    this.#current.set(name, byAddress);
    const key = this.#size < ADDRESSES_MAX ? address : hostOf(address);
    const known = byAddress.get(key) ?? (this.#size < 2 * ADDRESSES_MAX ? undefined : byAddress.get(OTHER));
    if (known !== undefined) return known;
    const counts = new Counts();
    byAddress.set(this.#size < 2 * ADDRESSES_MAX ? key : OTHER, counts);
    this.#size += 1;
    return counts;
  }

  #totals(): readonly ClientTraffic[] {
    return mergeClients(
      [...this.#current].flatMap(([token, byAddress]) =>
        [...byAddress].map(([address, counts]) => ({
          token,
          host: hostOf(address),
          address,
          requestsPerSecond: counts.requests,
          errorsPerSecond: counts.errors,
          receivedBytesPerSecond: counts.receivedBytes,
          sentBytesPerSecond: counts.sentBytes,
          executionMsPerSecond: counts.executionMs,
        })),
      ),
    );
  }
}

/** Removes the port, if any. An internal caller, such as `cache eviction`, has none. */
function hostOf(address: string): string {
  return /^(\[.*\]|[^:]*):\d+$/.exec(address)?.[1] ?? address;
}
