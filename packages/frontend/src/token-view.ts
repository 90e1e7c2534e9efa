import { type TokenRecord, timeouts } from '@holdfast/protocol';

/** This node's copy of the replicated token table. */
export interface TokenSource {
  find(name: string): TokenRecord | undefined;
  /** The cluster's current time, against which token expiry is checked. */
  nowMs(): number;
  /**
   * Resolves once `find` reflects everything that was committed before the call.
   * @throws {RequestError} a retryable one, within a few seconds
   */
  sync(): Promise<void>;
}

/** Tracks how recent the token table is: a lagging or partitioned node may have missed a revocation. */
export class TokenView {
  readonly source: TokenSource;
  readonly #monotonicMs: () => number;
  #confirmedAtMs = Number.NEGATIVE_INFINITY;
  #pending = 0;
  #hasFailed = false;

  constructor(source: TokenSource, monotonicMs: () => number) {
    this.source = source;
    this.#monotonicMs = monotonicMs;
  }

  /** The time since the last successful sync began; infinite before the first. */
  get ageMs(): number {
    return this.#monotonicMs() - this.#confirmedAtMs;
  }

  get isRecent(): boolean {
    return this.ageMs < timeouts.tokenGraceMs;
  }

  /**
   * Whether the table is stale and the last sync with the leader failed. A stale table alone does not prove a
   * partition: the process may have been paused, with no chance to sync.
   */
  get isCutOff(): boolean {
    return this.#hasFailed && !this.isRecent;
  }

  /** @throws {RequestError} */
  async confirm(): Promise<void> {
    const startedAtMs = this.#monotonicMs();
    this.#pending += 1;
    try {
      await this.source.sync();
      this.#confirmedAtMs = Math.max(this.#confirmedAtMs, startedAtMs);
      this.#hasFailed = false;
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    } finally {
      this.#pending -= 1;
    }
  }

  /** Syncs the token table with the leader in the background, if that is due. A failure shows in `isCutOff`. */
  refresh(): void {
    if (this.#pending === 0 && this.ageMs >= timeouts.tokenRefreshMs) this.confirm().catch(() => {});
  }
}
