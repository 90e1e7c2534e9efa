import type { Overview } from '@holdfast/protocol';
import { redraw } from '../markup/redraw.ts';
import { type ApiError, apiErrorOf, callApi } from './call-api.ts';
import { documents } from './documents.ts';
import { nodeNowMs, setNodeTime } from './node-clock.ts';
import { hasScope, isHelpdesk, login } from './rights.ts';

const AGAIN_MS = 1_000;
const SILENT_MS_MAX = 5_000;
/**
 * A hidden tab polls this often to update its title and icon. It does not keep a stream open, because browsers allow
 * only a few connections per host.
 */
const HIDDEN_EVERY_MS = 10_000;

/** Holds the latest overview from the node, and the error if updates have stopped. */
export class ClusterFeed {
  overview: Overview | undefined;
  refusal: ApiError | undefined;
  #updatedAtMs = 0;

  /** Whether the page omits the cluster's health. Every role may see the overview, so a token that is refused has a scope. */
  get isOff(): boolean {
    return isHelpdesk || hasScope || this.refusal?.isOfToken === true;
  }

  get ageMs(): number {
    return performance.now() - this.#updatedAtMs;
  }

  get isOld(): boolean {
    return this.ageMs > (document.hidden ? 3 * HIDDEN_EVERY_MS : SILENT_MS_MAX);
  }

  get nowMs(): number {
    return nodeNowMs();
  }

  /** Keeps the overview up to date for as long as the page is open, unless the token may not see it. */
  async follow(): Promise<void> {
    while (!this.isOff && !login.signal.aborted) {
      const turn = new AbortController();
      const end = () => turn.abort();
      document.addEventListener('visibilitychange', end, { once: true });
      try {
        const signal = AbortSignal.any([turn.signal, AbortSignal.timeout(SILENT_MS_MAX)]);
        // Fetch one overview first, because a plain request reports the cause of a failure and the stream does not.
        this.#take((await (await callApi('v1/cluster', { signal })).json()) as Overview);
        if (!document.hidden) {
          for await (const update of documents<Overview>('v1/cluster/stream', SILENT_MS_MAX, turn.signal))
            this.#take(update);
        }
      } catch (error) {
        if (!turn.signal.aborted) this.refusal = apiErrorOf(error);
      }
      redraw();
      if (!this.isOff) await pause(document.hidden ? HIDDEN_EVERY_MS : AGAIN_MS, turn.signal);
      document.removeEventListener('visibilitychange', end);
    }
  }

  #take(overview: Overview): void {
    this.overview = overview;
    this.refusal = undefined;
    setNodeTime(overview.atMs);
    this.#updatedAtMs = performance.now();
    redraw();
  }
}

function pause(durationMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
    setTimeout(resolve, durationMs);
  });
}
