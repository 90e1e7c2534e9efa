/** The overhead per packet of Ethernet, IP, TCP and TLS. */
const HEADER_BYTES = 80;

/** A line of limited bandwidth: a packet takes time by its size, and waits for all that were sent before it. */
export class TransmitQueue {
  readonly #bytesPerMs: number;
  #freeAtMs = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000;
  }

  /** @returns when the packet's last byte has passed */
  add(nowMs: number, sizeBytes: number): number {
    this.#freeAtMs = Math.max(nowMs, this.#freeAtMs) + (HEADER_BYTES + sizeBytes) / this.#bytesPerMs;
    return this.#freeAtMs;
  }
}

/** Faults that affect all links of one machine, including those to clients and proxies. Empty while it is healthy. */
export interface NetworkCard {
  /** How much longer than usual the next packet takes, in either direction. */
  delayMs?: (() => number) | undefined;
  inbound?: TransmitQueue | undefined;
  outbound?: TransmitQueue | undefined;
}
