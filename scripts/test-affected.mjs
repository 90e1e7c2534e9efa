// Finds the test files that a change can affect. In doubt, a test counts as affected.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FileGraph, git, isModule } from './file-graph.mjs';

/** What installs, builds and runs all tests. */
const isSetup = (file) =>
  /^[^/]+(?<!\.md)$|^scripts\/(?!test-durations\.json)|(^|\/)(package|tsconfig)\.json$/.test(file);
const SHARED_HOOKS = 'test-kit/src/mocha-setup.ts';

const split = (output) => output.split('\0').filter(Boolean);
const listed = (root, ...which) => split(git(root, 'ls-files', '-z', '--exclude-standard', ...which));

/** The files that differ from the commit at which this branch left `base`, whether committed, untracked or deleted. */
export function changedFiles(root, base) {
  const differing = split(git(root, 'diff', '-z', '--name-only', '--no-renames', '--merge-base', base));
  return [...differing, ...listed(root, '--others')];
}

/**
 * @param {string[]} tests relative to the root, like `changed`
 * @param {string[]} changed
 */
export function affectedTests(root, tests, changed) {
  if (changed.length === 0) return [];
  if (changed.some(isSetup)) return tests;
  const graph = new FileGraph(root, [...listed(root, '--cached', '--others'), ...changed]);
  // A module may compute the paths of the fixtures and other data in its package's `src` or `test`.
  const besideData = changed.flatMap((file) => (isModule(file) ? [] : (/^.*?\/(src|test)\//.exec(file)?.[0] ?? [])));
  const sources = new Set([...changed, ...besideData.flatMap((folder) => graph.filesAt(folder).filter(isModule))]);
  const isAffected = (test) => [...graph.reachedFrom([test, SHARED_HOOKS])].some((file) => sources.has(file));
  return tests.filter((test) => mayReadAnyFile(root, test) || isAffected(test));
}

/** Whether the test names the repository's root, and lists files. */
function mayReadAnyFile(root, test) {
  const code = readFileSync(join(root, test), 'utf8');
  const namesRoot = [...code.matchAll(/['"`]([./]+)['"`]/g)].some(([, path]) => /^\.\/?$/.test(join(test, '..', path)));
  return namesRoot && /readdir|ls-files|\bglob|'pack'|'grep'/.test(code);
}
