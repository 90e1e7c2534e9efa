import assert from 'node:assert/strict';

/** For each of an option's comma-separated words, the member of `all` that equals it, or those that begin with it. */
export function chosen<T extends string>(option: string | undefined, all: readonly T[]): readonly T[] {
  const find = (word: string): T[] =>
    all.filter((one) => (all.includes(word as T) ? one === word : one.startsWith(word)));
  for (const word of option?.split(',') ?? []) assert.ok(find(word).length > 0, `"${word}" is not one of ${all}`);
  return option?.split(',').flatMap(find) ?? all;
}
