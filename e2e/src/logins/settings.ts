/** The settings that users are given. The stress test changes only their addresses and tokens. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

/** Placeholders such as `n1:6379` and `TOKEN`, with their values. */
export type Replacements = Readonly<Record<string, string>>;

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

function replaced(text: string, replacements: Replacements): string {
  return Object.entries(replacements).reduce((result, [from, to]) => result.replaceAll(from, to), text);
}

export function haproxyConfiguration(replacements: Replacements): string {
  return replaced(read('deploy/haproxy.cfg'), replacements);
}

/** The code block of the failover page that contains `marker`. */
export function documented(marker: string, replacements: Replacements): string {
  const blocks = [...read('docs/using/redis-failover.md').matchAll(/```\w+\n([^`]*)```/g)].map(([, code = '']) => code);
  return replaced(blocks.find((code) => code.includes(marker)) ?? assert.fail(`no block has ${marker}`), replacements);
}
