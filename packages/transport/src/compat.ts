/** Polyfills `Promise.withResolvers` for libp2p 3 on Node 20. Without it, connections fail with a misleading ECONNRESET. */
interface Resolvers<T> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T | PromiseLike<T>) => void;
  readonly reject: (reason?: unknown) => void;
}

function withResolvers<T>(this: PromiseConstructor): Resolvers<T> {
  let settle: Pick<Resolvers<T>, 'resolve' | 'reject'> | undefined;
  // biome-ignore lint/complexity/useArrowFunction: a subclass of Promise may call the executor with `new`.
  const promise = new this<T>(function (resolve, reject) {
    settle = { resolve, reject };
  });
  if (settle === undefined) throw new TypeError('the Promise constructor did not call its executor');
  return { promise, ...(settle as Pick<Resolvers<T>, 'resolve' | 'reject'>) };
}

/** Must be called explicitly, because bundlers drop imports that have only side effects. */
export function addWithResolvers(): void {
  if ('withResolvers' in Promise) return;
  Object.defineProperty(Promise, 'withResolvers', { value: withResolvers, configurable: true, writable: true });
}
