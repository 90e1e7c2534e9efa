// Finds the test files that a change can affect. Tests also read files and start programs, so a module depends not only on its
// imports, but on every file and folder whose path begins one of its strings. In doubt, a test counts as affected.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TEST_SUFFIX } from './test-selection.cjs';

const isModule = (file) => /\.[cm]?[jt]s$/.test(file);
/** What installs, builds and runs all tests. */
const isSetup = (file) =>
  /^[^/]+(?<!\.md)$|^scripts\/(?!test-durations\.json)|(^|\/)(package|tsconfig)\.json$/.test(file);
const SHARED_HOOKS = 'test-kit/src/mocha-setup.ts';

function git(root, ...words) {
  const options = { cwd: root, encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity };
  return execFileSync('git', words, options).split('\0').filter(Boolean);
}

const listed = (root, ...which) => git(root, 'ls-files', '-z', '--exclude-standard', ...which);

/** The files that differ from the commit at which this branch left `base`, whether committed, untracked or deleted. */
export function changedFiles(root, base) {
  return [...git(root, 'diff', '-z', '--name-only', '--no-renames', '--merge-base', base), ...listed(root, '--others')];
}

/**
 * @param {string[]} tests relative to the root, like `changed`
 * @param {string[]} changed
 */
export function affectedTests(root, tests, changed) {
  if (changed.some(isSetup)) return tests;
  const { dependents, listers } = graphOf(root, new Set([...listed(root, '--cached', '--others'), ...changed]));
  const affected = new Set(changed.length === 0 ? [] : [...changed, ...listers]);
  for (const path of affected) for (const dependent of dependents.get(path) ?? []) affected.add(dependent);
  return affected.has(SHARED_HOOKS) ? tests : tests.filter((test) => affected.has(test));
}

/** For each file and folder, what depends on it directly. `listers` are the tests that may read any file of the repository. */
function graphOf(root, files) {
  const dependents = new Map();
  const link = (from, to) => dependents.set(to, (dependents.get(to) ?? new Set()).add(from));
  const read = (file) => (existsSync(join(root, file)) ? readFileSync(join(root, file), 'utf8') : '');
  const packages = new Map();
  const folders = new Set();
  for (const file of files) {
    if (file.endsWith('/package.json')) packages.set(JSON.parse(read(file)).name, join(dirname(file), 'src'));
    if (file.endsWith(TEST_SUFFIX)) continue;
    for (let folder = dirname(file); folder !== '.'; folder = dirname(folder)) {
      folders.add(folder);
      link(folder, file);
    }
    if (!isModule(file)) link(dataOf(file), file);
  }

  const listers = [];
  for (const file of [...files].filter(isModule)) {
    const code = read(file);
    link(file, dataOf(file));
    for (const [, name] of code.matchAll(/(?:from|import|import\(|require\(|resolve\() ?['"]((?:@[\w-]+\/)?[\w-]+)/g))
      link(file, name === 'holdfast' ? 'packages' : packages.get(name));
    for (const path of pathsIn(file, code)) {
      if (path === '.' && file.endsWith(TEST_SUFFIX) && /readdir|ls-files|\bglob|'pack'|'grep'/.test(code))
        listers.push(file);
      if (files.has(path) || folders.has(path)) link(file, path);
    }
  }
  return { dependents, listers };
}

/** Stands for the fixtures and other data in a package's `src` or `test`, whose paths a module beside them may compute. */
const dataOf = (file) => `data of ${/^.*?\/(src|test)\//.exec(file)?.[0] ?? file}`;

/** What the module's strings could name, relative to the root. */
function pathsIn(file, code) {
  const isProduct = /^packages\/.*\/src\//.test(file);
  return [...code.matchAll(/['"`]([\w.][\w./-]*)(\$\{|\*)?/g)].flatMap(([, start, rest]) => {
    // If the rest is computed, it may be anything in the folder.
    const path = rest === undefined ? start : start.replace(/[^/]*$/, '');
    // The product's other strings are words, and messages that point to the manual.
    if (isProduct && !/^\.\.?\/|^packages\/.*\/src/.test(path)) return [];
    if (path === '' || (path === '.' && !code.includes("URL('.'"))) return [];
    const bases = /^\.\.?(\/|$)/.test(path) ? [dirname(file)] : [dirname(file), '.'];
    return bases.map((base) =>
      join(base, path)
        .replace(/\/dist(\/.*)?$/, '/src')
        .replace(/\/$/, ''),
    );
  });
}
