/** Stands in for `next/headers`, so that the recipes for Auth.js run without Next.js. */
import { AsyncLocalStorage } from 'node:async_hooks';

export const requestHeaders = new AsyncLocalStorage<Headers>();

export async function headers(): Promise<Headers | undefined> {
  return requestHeaders.getStore();
}

export async function cookies(): Promise<Map<string, { value: string }>> {
  const pairs = (await headers())?.get('cookie')?.matchAll(/([^\s;=]+)=([^;]*)/g) ?? [];
  return new Map(Array.from(pairs, ([, name = '', value = '']) => [name, { value }]));
}
