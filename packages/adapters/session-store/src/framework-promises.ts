import { ignorable, ignorableCount } from './callback.ts';

type Method = (this: unknown, ...args: unknown[]) => unknown;

const prepared = new WeakSet<object>();

/**
 * Prevents unhandled rejections from session methods called without `await`, such as `request.session.destroy()`. The
 * framework creates these promises, so the store cannot otherwise mark them as handled, and an outage would terminate
 * the process.
 *
 * Other stores share the session class, so a promise is marked only if the method synchronously called a Holdfast
 * store.
 * @param prototype the prototype of the framework's sessions
 */
export function makeSessionsIgnorable(prototype: object | null, names: readonly string[]): void {
  if (prototype === null || prepared.has(prototype)) return;
  prepared.add(prototype);
  for (const name of names) {
    const method: unknown = Object.getOwnPropertyDescriptor(prototype, name)?.value;
    if (typeof method !== 'function') continue;
    const value = function (this: unknown, ...args: unknown[]): unknown {
      const before = ignorableCount();
      const result = (method as Method).apply(this, args);
      return result instanceof Promise && ignorableCount() > before ? ignorable(result) : result;
    };
    Object.defineProperty(prototype, name, { value, configurable: true, enumerable: false, writable: true });
  }
}
