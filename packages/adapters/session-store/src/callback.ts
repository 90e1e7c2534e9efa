import timers from 'node:timers';

/** A Node.js-style callback, as used by express-session. */
export type Callback<T = void> = (error?: unknown, value?: T) => void;

/** Captured at load time, so that callbacks still run when an application's tests install fake timers. */
const { setImmediate } = timers;

/**
 * Passes the result to the callback if there is one, or returns the promise. An exception thrown by the callback is
 * raised as an uncaught exception, not as a rejection.
 */
export function deliver<T>(result: Promise<T>, callback: Callback<T> | undefined): Promise<T> | undefined {
  ignorable(result);
  if (callback === undefined) return result;
  result.then(
    (value) => setImmediate(callback, null, value),
    (error: unknown) => setImmediate(callback, error),
  );
  return undefined;
}

let count = 0;

/**
 * Counts calls of `ignorable`, which store methods call. `makeSessionsIgnorable` compares the count before and after a
 * framework method, to learn whether that method used a Holdfast store.
 */
export function ignorableCount(): number {
  return count;
}

/** Marks a promise as handled, so that ignoring it cannot terminate the process with an unhandled rejection. */
export function ignorable<T>(result: Promise<T>): Promise<T> {
  count += 1;
  result.catch(() => {});
  return result;
}
