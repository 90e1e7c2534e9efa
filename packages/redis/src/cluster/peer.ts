import { type Clock, Threshold, type Timer } from '@holdfast/base';

/**
 * A peer is marked `isSilent` if it answers none of its pending requests for silenceMs + min(last response time,
 * silenceMs). The second term allows for a distant or slow peer.
 */
const silenceMs = new Threshold('redis.peerSilenceMs', 300, [1, 100]);
/** The timeout is split into this many consecutive timers, so that a pause of this process uses up only one of them. */
const STEPS = 6;
/** Limits the requests to one peer, so that Redis clients cannot exhaust the RPC streams between nodes. */
const IN_FLIGHT_MAX = 4;

/** Sends requests to one other node, and tracks whether that node responds. */
export class Peer {
  /** The peer is frozen, partitioned or very busy. Its next response clears the flag. */
  isSilent = false;
  readonly #clock: Clock;
  readonly #send: (body: Uint8Array) => Promise<Uint8Array>;
  readonly #queue: { readonly start: () => void; readonly fail: (error: unknown) => void }[] = [];
  readonly #onSilence = new Set<(result: undefined) => void>();
  #inFlight = 0;
  #responseMs = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, send: (body: Uint8Array) => Promise<Uint8Array>) {
    this.#clock = clock;
    this.#send = send;
  }

  async request(body: Uint8Array): Promise<Uint8Array> {
    if (this.#inFlight >= IN_FLIGHT_MAX) await new Promise<void>((start, fail) => this.#queue.push({ start, fail }));
    else if (this.#inFlight++ === 0) this.#watch(0);
    const sentAtMs = this.#clock.monotonicMs();
    try {
      const response = await this.#send(body);
      this.#responseMs = Math.min(this.#clock.monotonicMs() - sentAtMs, silenceMs.value);
      this.isSilent = false;
      this.#watch(0);
      return response;
    } catch (error) {
      // Drop an unresponsive peer's queued requests. Callers do not wait for such a peer, so its queue would keep
      // growing.
      if (this.isSilent) for (const { fail } of this.#queue.splice(0)) fail(error);
      throw error;
    } finally {
      const next = this.#queue.shift();
      if (next !== undefined) next.start();
      else if (--this.#inFlight === 0) this.#timer?.cancel();
    }
  }

  /** Waits for `work`, which must not reject. Resolves to undefined once the peer counts as unresponsive. */
  unlessSilent<T>(work: Promise<T>): Promise<T | undefined> {
    if (this.isSilent) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#onSilence.add(resolve);
      void work.then(resolve).finally(() => this.#onSilence.delete(resolve));
    });
  }

  #watch(silentMs: number): void {
    this.#timer?.cancel();
    if (silenceMs.isReachedBy(silentMs - this.#responseMs)) {
      this.isSilent = true;
      for (const resolve of this.#onSilence) resolve(undefined);
    } else {
      const stepMs = Math.ceil(silenceMs.value / STEPS);
      this.#timer = this.#clock.after(stepMs, () => this.#watch(silentMs + stepMs));
    }
  }
}
