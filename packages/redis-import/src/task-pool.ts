/** Runs `task` for each item with bounded concurrency. Even after a failure, it settles only when no task is running. */
export async function forEachConcurrently<T>(
  items: AsyncIterable<T>,
  concurrency: number,
  task: (item: T) => Promise<void>,
): Promise<void> {
  const running = new Set<Promise<unknown>>();
  const errors: unknown[] = [];
  try {
    for await (const item of items) {
      while (running.size >= concurrency) await Promise.race(running);
      if (errors.length > 0) break;
      const promise: Promise<unknown> = task(item)
        .catch((error: unknown) => errors.push(error))
        .finally(() => running.delete(promise));
      running.add(promise);
    }
  } finally {
    await Promise.all(running);
  }
  if (errors.length > 0) throw errors[0];
}
