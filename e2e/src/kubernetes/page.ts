/** The code blocks of the manual's Kubernetes page. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { clone } from './programs.ts';

const sections = readFileSync(join(clone, 'docs/operating/kubernetes.md'), 'utf8').split(/^##+ /m);

/** A block directly under that heading. */
export function block(heading: string, index = 0): string {
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const text = [...section.matchAll(/^```\w+\n(.*?)^```/gms)][index]?.[1];
  assert.ok(text !== undefined, `the page has no block ${index} under "${heading}"`);
  return text;
}

/** As a reader adapts a command. */
export function replaced(text: string, from: string, to: string): string {
  assert.ok(text.includes(from), `${from} is not in ${text}`);
  return text.replaceAll(from, () => to);
}
