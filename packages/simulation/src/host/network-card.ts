/** The overhead per packet of Ethernet, IP, TCP and TLS. */
const HEADER_BYTES = 80;

/** Models limited bandwidth: a packet waits for all earlier ones, and then takes time in proportion to its size. */
export class TransmitQueue {
  readonly #bytesPerMs: number;
  #freeAtMs = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000;
  }

  /** @returns the time at which the packet's last byte leaves the queue */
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
