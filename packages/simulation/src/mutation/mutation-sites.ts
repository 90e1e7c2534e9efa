import { maskSource } from './masked-source.ts';

/** A comparison or an assignment in a source, and what it may be changed into. */
export interface MutationSite {
  readonly offset: number;
  readonly original: string;
  /** Each replacement gives one mutant. */
  readonly replacements: readonly string[];
}

const comparisons: Readonly<Record<string, readonly string[]>> = {
  '===': ['!=='],
  '!==': ['==='],
  '<': ['<=', '>='],
  '<=': ['<', '>'],
  '>': ['>=', '<='],
  '>=': ['>', '<'],
};

const compound: Readonly<Record<string, readonly string[]>> = { '+=': ['-='], '-=': ['+='] };

/**
 * Finds comparisons and assignments, but not declarations or defaults. `x = y` becomes `void y`, which keeps side
 * effects. The source must be formatted, because only a preceding space distinguishes `<` from a type argument.
 */
export function findSites(source: string): readonly MutationSite[] {
  const masked = maskSource(source);
  const sites: MutationSite[] = [];
  for (const { 0: original, index } of masked.matchAll(/(?<=\s)[=!<>+\-*/%&|^?]+(?=\s)/g)) {
    const replacements = comparisons[original] ?? compound[original];
    if (replacements !== undefined) sites.push({ offset: index, original, replacements });
    if (original !== '=') continue;
    const from = startOfTarget(masked, index);
    const isNamed = masked.slice(from, index).trim() !== '';
    if (!isNamed || !isStatement(masked, from)) continue;
    sites.push({ offset: from, original: source.slice(from, index + 1), replacements: ['void'] });
  }
  return sites;
}

/** Finds the start of an assignment's target, such as `items[at]`. `end` is the offset of the `=`. */
function startOfTarget(masked: string, end: number): number {
  let at = masked.slice(0, end).trimEnd().length;
  for (;;) {
    const before = masked[at - 1] ?? '';
    if (before === ']') at = openingOf(masked, at - 1);
    else if (/[\w$.#?]/.test(before)) at -= 1;
    else return at;
  }
}

/** Whether the expression at `from` is a statement or an arrow function's body. Class fields do not count. */
function isStatement(masked: string, from: number): boolean {
  const before = masked.slice(0, from).trimEnd();
  if (/\b(else|do)$|=>$|\)$/.test(before)) return true;
  if (!/[;{}]$/.test(before)) return false;
  const block = openingOf(masked, from);
  const header = masked.slice(0, block).trimEnd();
  const isClass = /\bclass\b[^;{}]*$/.test(header);
  const isPattern = /(\b(const|let|import|export)|[(,=[?])$/.test(header);
  return !isClass && !isPattern;
}

/** The offset of the innermost bracket that is open at `end`, or -1 if none is. */
function openingOf(masked: string, end: number): number {
  let depth = 0;
  for (let at = end - 1; at >= 0; at -= 1) {
    const character = masked[at] ?? '';
    if ('}])'.includes(character)) depth += 1;
    else if ('{[('.includes(character)) {
      if (depth === 0) return at;
      depth -= 1;
    }
  }
  return -1;
}
