import type { NodeId } from '@holdfast/raft';
import type { Clock, Timer } from '@holdfast/replica';
import type { PeerQueries } from '../rpc/peer-query.ts';

const ASK_EVERY_MS = 10_000;
/** Who has just come is asked soon. */
const ASK_NEW_EVERY_MS = 1_000;
/** The shortest of a minute counts: the others have waited for somebody who had other things to do. */
const SAMPLES = 6;

export interface RoundTripsPorts {
  readonly clock: Clock;
  readonly queries: Pick<PeerQueries, 'roundTripMs'>;
  /** Those that can be reached now. */
  readonly peers: () => readonly NodeId[];
  /** Called when there is news. */
  readonly onMeasured: () => void;
}

/** Measures how long a message takes to each other member and back. */
export class RoundTrips {
  readonly #ports: RoundTripsPorts;
  /** Newest last. */
  #samples = new Map<NodeId, readonly number[]>();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(ports: RoundTripsPorts) {
    this.#ports = ports;
  }

  start(): void {
    void this.#askAll().finally(() => {
      if (this.#isClosed) return;
      const { clock, peers } = this.#ports;
      const areAllKnown = peers().length > 0 && peers().every((nodeId) => this.#samples.has(nodeId));
      this.#timer = clock.after(areAllKnown ? ASK_EVERY_MS : ASK_NEW_EVERY_MS, () => this.start());
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Undefined for who did not answer lately. */
  shortestMs(nodeId: NodeId): number | undefined {
    const samples = this.#samples.get(nodeId);
    return samples === undefined ? undefined : Math.min(...samples);
  }

  async #askAll(): Promise<void> {
    const { queries, peers, onMeasured } = this.#ports;
    const measured = new Map<NodeId, readonly number[]>();
    const ask = async (nodeId: NodeId) => {
      const tookMs = await queries.roundTripMs(nodeId);
      measured.set(nodeId, [...(this.#samples.get(nodeId) ?? []), tookMs].slice(-SAMPLES));
    };
    await Promise.allSettled(peers().map(ask));
    this.#samples = measured;
    if (!this.#isClosed) onMeasured();
  }
}
