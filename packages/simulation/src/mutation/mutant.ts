import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { findSites } from './mutation-sites.ts';

/** A source file with one expression changed. */
export interface Mutant {
  /** Stays the same while other functions change, or the file moves. */
  readonly id: string;
  readonly file: string;
  /** One-based. */
  readonly line: number;
  readonly original: string;
  readonly replacement: string;
}

export interface MutatedSource {
  /** Relative to the repository root. */
  readonly file: string;
  /** The source with all its mutants, each behind a test of the global `MutantSwitch`. */
  readonly code: string;
  readonly mutants: readonly Mutant[];
}

/** Compiles all mutants of a file into one source (mutant schemata), so that one process can try them in turn. */
export function mutate(file: string, source: string): MutatedSource {
  const mutants: Mutant[] = [];
  const insertions: string[] = [];
  const counts = new Map<string, number>();
  for (const { start, end, owner, replacements } of findSites(source)) {
    const original = oneLine(source.slice(start, end));
    const line = source.slice(0, start).split('\n').length;
    for (const text of replacements) {
      const replacement = oneLine(text);
      const key = JSON.stringify([basename(file), owner, original, replacement]);
      counts.set(key, (counts.get(key) ?? 0) + 1);
      const id = `${basename(file.split('/src/')[0] ?? '')}-${hash(`${key}${counts.get(key)}`)}`;
      mutants.push({ id, file, line, original, replacement });
      const constant = text === 'true' || text === 'false' ? text : 'undefined';
      const opening = `(mutantSwitch.isOn('${id}', ${constant}) ? (${text}) : mutantSwitch.observe('${id}', ${constant}, `;
      insertions[start] = `${insertions[start] ?? ''}${opening}`;
      insertions[end] = `))${insertions[end] ?? ''}`;
    }
  }
  const code = `${source}\n`.replace(/./gs, (character, offset: number) => (insertions[offset] ?? '') + character);
  return { file, code, mutants };
}

/** Draws uniformly. A mutant's rank depends only on its ID and the seed, so a sample mostly survives changes of the source. */
export function drawMutants(mutants: readonly Mutant[], count: number, seed: number): readonly Mutant[] {
  return mutants
    .map((mutant) => ({ mutant, rank: Number.parseInt(hash(`${seed} ${mutant.id}`), 16) }))
    .sort((left, right) => left.rank - right.rank)
    .slice(0, count)
    .map(({ mutant }) => mutant);
}

function hash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 8);
}

function oneLine(text: string): string {
  return text.replace(/\s+/g, ' ');
}
