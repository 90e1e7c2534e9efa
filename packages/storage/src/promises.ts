/** Prevents an unhandled rejection of a promise that is awaited later, or never if earlier work fails. */
export function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}
