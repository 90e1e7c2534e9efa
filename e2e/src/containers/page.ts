/** The code blocks of the manual's pages on containers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const clone = fileURLToPath(new URL('../../../', import.meta.url));
const PAGES = [
  'operating/compose',
  'operating/kubernetes',
  'operating/kubernetes-maintenance',
  'operating/lost-site',
  'operating/other-deployments',
  'reference/kubernetes',
];
const sections = PAGES.flatMap((page) => readFileSync(join(clone, `docs/${page}.md`), 'utf8').split(/^##+ /m));

/** A block directly under that heading. */
export function block(heading: string, index = 0): string {
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const [, indent, text] = [...section.matchAll(/^( *)```\w+\n(.*?)^ *```/gms)][index] ?? [];
  assert.ok(text !== undefined, `no page has a block ${index} under "${heading}"`);
  return text.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
}

/** As a reader adapts a command. */
export function replaced(text: string, from: string, to: string): string {
  assert.ok(text.includes(from), `${from} is not in ${text}`);
  return text.replaceAll(from, () => to);
}
