/** Stands in for `next/headers`, so that the recipes for Auth.js run without Next.js. */
import { AsyncLocalStorage } from 'node:async_hooks';

export const requestHeaders = new AsyncLocalStorage<Headers>();

export async function headers(): Promise<Headers | undefined> {
  return requestHeaders.getStore();
}
