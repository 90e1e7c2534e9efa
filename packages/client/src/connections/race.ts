import type { Timer } from '@holdfast/base';
import type { ClientClock } from '../runtime/environment.ts';
import { afterSteps } from '../runtime/waits.ts';

const STAGGER_STEPS = 10;

interface RaceOptions<C> {
  readonly clock: ClientClock;
  readonly staggerMs: number;
  readonly signal: AbortSignal;
  /** Whether these errors justify giving up without waiting for the pending and untried candidates. */
  readonly isDecided?: (errors: readonly unknown[], silent: number, untried: readonly C[]) => boolean;
}

/**
 * Tries candidates in turn until one succeeds. The next attempt starts when one fails, or in parallel after
 * `staggerMs`: a refused connection costs nothing, and a silent host costs `staggerMs`.
 *
 * The first success wins. The other attempts are aborted, and discarded if they still succeed.
 * @returns the winner, or all errors in the order of their arrival
 */
export function race<C, T>(
  candidates: readonly C[],
  attempt: (candidate: C, signal: AbortSignal) => Promise<T>,
  discard: (late: T) => void,
  options: RaceOptions<C>,
): Promise<{ readonly winner: T } | { readonly errors: readonly unknown[] }> {
  return new Promise((resolve) => {
    // Each attempt has its own controller, because Node.js warns of a leak if a signal has over ten listeners.
    const stops: AbortController[] = [];
    const errors: unknown[] = [];
    let next = 0;
    let running = 0;
    let timer: Timer | undefined;

    const finish = (result: { readonly winner: T } | { readonly errors: readonly unknown[] }): void => {
      timer?.cancel();
      options.signal.removeEventListener('abort', onAbort);
      for (const stop of stops) stop.abort();
      resolve(result);
    };
    const onAbort = (): void => finish({ errors });
    const start = (): void => {
      timer?.cancel();
      if (options.isDecided?.(errors, running, candidates.slice(next)) === true) {
        finish({ errors });
        return;
      }
      const candidate = candidates[next++];
      if (candidate === undefined) return;
      running++;
      const turn = next;
      const stop = new AbortController();
      stops.push(stop);
      attempt(candidate, stop.signal).then(
        (winner) => (stop.signal.aborted ? discard(winner) : finish({ winner })),
        (error: unknown) => {
          running--;
          errors.push(error);
          if (stop.signal.aborted) return;
          if (running === 0 && next >= candidates.length) finish({ errors });
          else if (next !== candidates.length || turn === next) start();
        },
      );
      timer = afterSteps(options.clock, options.staggerMs, STAGGER_STEPS, start);
    };

    if (options.signal.aborted || candidates.length === 0) {
      finish({ errors });
      return;
    }
    options.signal.addEventListener('abort', onAbort);
    start();
  });
}
