/** The bulk calls of each kind of store, with the results that they must have. */
import assert from 'node:assert/strict';
import type { SessionData } from 'express-session';
import type { HoldfastStore } from '../../../packages/adapters/express-session/src/index.ts';
import type { Keyv5Holdfast, Keyv6Holdfast } from '../../../packages/adapters/keyv/src/index.ts';
import type { holdfastDriver } from '../../../packages/adapters/unstorage/src/index.ts';
import { inParallel } from '../../../test-kit/src/waiting.ts';

/** @param memory `constant`: neither the call's arguments nor its result grow with the entries */
export type Measure = <T>(call: string, memory: 'constant' | 'linear', run: () => T | Promise<T>) => Promise<T>;

export function sessionOf(key: string): SessionData {
  return { cookie: { originalMaxAge: 86_400_000, expires: new Date(Date.now() + 86_400_000) }, key } as SessionData;
}

export function fill(store: HoldfastStore, keys: readonly string[]): Promise<void> {
  return inParallel(keys.length, 200, (at) => store.set(keys[at] as string, sessionOf(keys[at] as string)));
}

export async function expressSteps(store: HoldfastStore, keys: string[], measure: Measure): Promise<void> {
  await fill(store, keys);
  assert.equal(await measure('length', 'constant', () => store.length()), keys.length);
  assertSameKeys(await measure('ids', 'linear', () => store.ids()), keys);
  assertSameKeys(
    (await measure('all', 'linear', () => store.all())).map((session) => Reflect.get(session, 'key')),
    keys,
  );
  await measure('clear', 'constant', () => store.clear());
  assert.equal(await store.length(), 0);
}

export async function keyvSteps(store: Keyv5Holdfast | Keyv6Holdfast, keys: string[], measure: Measure): Promise<void> {
  const entries = keys.map((key) => ({ key, value: textOf(key) }));
  const iterate = async (): Promise<number> => {
    let count = 0;
    for await (const [key, value] of store.iterator(store.namespace)) count += Number(value === textOf(key));
    return count;
  };
  await measure('setMany', 'linear', () => store.setMany(entries));
  assertValues(await measure('getMany', 'linear', () => store.getMany(keys)), keys);
  assert.equal((await measure('hasMany', 'linear', () => store.hasMany(keys))).filter(Boolean).length, keys.length);
  assert.equal(await measure('iterator', 'constant', iterate), keys.length);
  await measure<unknown>('deleteMany', 'linear', () => store.deleteMany(keys));
  assert.equal(await iterate(), 0);
  await store.setMany(entries);
  await measure('clear', 'constant', () => store.clear());
  assert.equal(await iterate(), 0);
}

export async function unstorageSteps(
  driver: ReturnType<typeof holdfastDriver>,
  keys: string[],
  measure: Measure,
): Promise<void> {
  const items = keys.map((key) => ({ key, value: textOf(key) }));
  await measure('setItems', 'linear', () => driver.setItems?.(items));
  assertValues(
    (await measure('getItems', 'linear', () => driver.getItems?.(items)))?.map(({ value }) => value) ?? [],
    keys,
  );
  assertSameKeys(await measure('getKeys', 'linear', () => driver.getKeys('', {})), keys);
  // The write waits for the clear, which takes longer than its timeout.
  await measure('clear', 'constant', () => Promise.all([driver.clear?.('', {}), driver.setItem?.('later', '1', {})]));
  assert.deepEqual(await driver.getKeys('', {}), ['later']);
}

function textOf(key: string): string {
  return key.padEnd(100, '.');
}

function assertValues(values: readonly unknown[], keys: readonly string[]): void {
  assert.ok(
    keys.every((key, at) => values[at] === textOf(key)),
    'a value is wrong',
  );
}

function assertSameKeys(found: readonly unknown[], keys: readonly string[]): void {
  const distinct = new Set(found);
  assert.equal(found.length, keys.length);
  assert.ok(
    keys.every((key) => distinct.has(key)),
    'a key is missing',
  );
}
