/**
 * - `stalled`: packets wait, as TCP retransmits them, and nobody is told.
 * - `broken`: connections are reset and dials fail, as behind a firewall that rejects.
 * - `lossy`: connections work, but every Raft message is lost.
 */
export type LinkState = 'open' | 'stalled' | 'broken' | 'lossy';

/** One direction between two machines. */
export class Link {
  /** How much longer than usual a packet takes that is sent now. */
  lagMs: (() => number) | undefined;
  #state: LinkState = 'open';
  #waiting: (() => void)[] = [];

  get state(): LinkState {
    return this.#state;
  }

  set state(state: LinkState) {
    this.#state = state;
    if (!this.isBlocked) for (const resume of this.#waiting.splice(0)) resume();
  }

  get isBlocked(): boolean {
    return this.#state === 'stalled' || this.#state === 'broken';
  }

  /** Calls `resume` once when packets pass again. */
  whenUnblocked(resume: () => void): void {
    this.#waiting.push(resume);
  }
}
