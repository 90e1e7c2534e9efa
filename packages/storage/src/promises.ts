/** Prevents an unhandled rejection if `promise` fails before the caller awaits it, or is never awaited. */
export function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}
