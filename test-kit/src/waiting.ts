import assert from 'node:assert/strict';

export function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, delayMs));
}

/**
 * Polls until there is a result.
 * @param poll false and undefined: nothing yet
 * @throws {AssertionError} when there is nothing within `timeoutMs`
 */
export async function until<T>(
  what: string,
  poll: () => Promise<T | false | undefined>,
  timeoutMs = 240_000,
  intervalMs = 100,
): Promise<T> {
  const untilMs = performance.now() + timeoutMs;
  for (;;) {
    const found = await poll();
    if (found !== false && found !== undefined) return found;
    if (performance.now() > untilMs) assert.fail(`not within ${timeoutMs} ms: ${what}`);
    await sleep(intervalMs);
  }
}

/** Calls `work` for each index below `count`, in order, with at most `inFlight` calls open. */
export async function inParallel(
  count: number,
  inFlight: number,
  work: (index: number) => Promise<unknown> | undefined,
): Promise<void> {
  let next = 0;
  const take = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: Math.min(count, inFlight) }, take));
}
