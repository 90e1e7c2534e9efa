/** The controllers that follow each signal. They share one listener, because Node.js warns above ten. */
const followers = new WeakMap<AbortSignal, Set<AbortController>>();

/**
 * Runs `work` with a signal that aborts as soon as one of `sources` does. Unlike `AbortSignal.any`, it leaves nothing on
 * a long-lived source afterwards.
 */
export async function withAnySignal<T>(
  sources: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  for (const source of sources) {
    if (source.aborted) controller.abort(source.reason);
    followers.set(source, (followers.get(source) ?? new Set<AbortController>()).add(controller));
    source.addEventListener('abort', abortFollowers);
  }
  try {
    return await work(controller.signal);
  } finally {
    for (const source of sources) {
      followers.get(source)?.delete(controller);
      if (followers.get(source)?.size === 0) source.removeEventListener('abort', abortFollowers);
    }
  }
}

function abortFollowers(this: AbortSignal): void {
  for (const controller of followers.get(this) ?? []) controller.abort(this.reason);
}
