/** The settings that users are given. The runner changes only their addresses and tokens. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';

/** `defaults` is HAProxy without the recipe's settings. */
export const routes = ['haproxy', 'sentinel', 'defaults'] as const;
export type Route = (typeof routes)[number];

/** Placeholders such as `n1` and `TOKEN`, with their values. */
export type Replacements = Readonly<Record<string, string>>;

export const readFromClone = (path: string): string =>
  readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

export function replaced(text: string, replacements: Replacements): string {
  return Object.entries(replacements).reduce((result, [from, to]) => result.replaceAll(from, to), text);
}

/** A block's opening line has its language, its name and, unless it serves both, its route. */
function blocksOf(path: string) {
  const blocks = readFromClone(path).matchAll(/^```\w+ (\S+)(?: (\w+))?\n(.*?)^```/gms);
  return [...blocks].map(([, name, route, code]) => ({ name, route, code }));
}

const pages = readdirSync(new URL('../../../docs/recipes', import.meta.url));
const documented = pages.flatMap((page) => blocksOf(`docs/recipes/${page}`));
const defaults = blocksOf('e2e/src/applications/defaults.md');

/** The code blocks with these names, joined. */
export function recipe(names: readonly string[], route: Route): string {
  const blocks = names.flatMap((name) => {
    const overrides = route === 'defaults' ? defaults.filter((block) => block.name === name) : [];
    const wanted: unknown[] = [undefined, route === 'defaults' ? 'haproxy' : route];
    const found = documented.filter((block) => block.name === name && wanted.includes(block.route));
    assert.ok(found.length > 0, `no recipe has a block named ${name} for ${route}`);
    return overrides.length > 0 ? overrides : found;
  });
  return blocks.map(({ code }) => code).join('\n');
}
