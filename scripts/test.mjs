// Runs tests from a queue, longest first, and ends with the totals.
//   node scripts/test.mjs                  the short tier, and the check of style
//   node scripts/test.mjs --long           the long tier, and the search for unused code
//   node scripts/test.mjs --release        the tier that only the release check runs
//   node scripts/test.mjs --changed[=REF]  the files of the short and long tiers that the changes since REF (main) can affect
//   node scripts/test.mjs [PATH...] [--grep PATTERN]   the selected tests of all tiers
// --record also records the files' durations, and --list only prints the files. Other options go to mocha.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { affectedTests, changedFiles } from './test-affected.mjs';
import { longestFirst, recordDurations } from './test-durations.mjs';
import { BACKGROUND_NICENESS, lowerPriority, runFiles } from './test-queue.mjs';
import { selectionOf, TEST_SUFFIX, testFilesIn } from './test-selection.cjs';
import { filesOfTiers } from './test-tiers.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
/** The build has already checked the types of the source. `npm run test:types` checks those of the tests. */
const checksOfTiers = { short: [['biome', 'check', '.']], long: [['knip']], release: [] };
const SLOWEST_FILES = 20;
const FAILURE_CHARACTERS = 1_500;

function refuse(problem, hint) {
  console.error(`error: ${problem}\n  ${hint}`);
  process.exit(1);
}

if (process.platform === 'win32') {
  refuse(
    'the tests need POSIX signals and a POSIX shell, which Windows lacks',
    'clone the repository inside WSL, and run them there',
  );
}

const isOwn = (word) => /^--(long|release|record|list|changed(=.+)?)$/.test(word);
const own = process.argv.slice(2).filter(isOwn);
const words = process.argv.slice(2).filter((word) => !isOwn(word));
const { paths, isSearch } = selectionOf(words);

function filesAt(path) {
  // The packages in other languages have no test files for mocha. One file each runs their linters, tests and conformance cases.
  const [top, name] = relative(root, resolve(root, path)).split('/');
  const full = resolve(root, top === 'integrations' ? `e2e/test/logins/${name ? name + TEST_SUFFIX : ''}` : path);
  const files = full.endsWith(TEST_SUFFIX) ? [full].filter(existsSync) : testFilesIn(full);
  if (files.length > 0) return files.map((file) => relative(root, file));
  refuse(
    `"${path}" is neither a test file nor a folder with tests`,
    "give a path from the repository's root, such as packages/tables",
  );
}

function changesSince(base) {
  try {
    return changedFiles(root, base);
  } catch (error) {
    refuse(
      `Git cannot compare with "${base}": ${error.stderr?.trim()}`,
      'name a branch or commit, as in --changed=HEAD',
    );
  }
}

/** @returns {{ files: string[], checks?: string[][], mayBeEmpty?: boolean, isShortTier?: boolean }} */
function select() {
  if (paths.length > 0) return { files: [...new Set(paths.flatMap(filesAt))] };
  const tiers = filesOfTiers(root);
  const [, base] = own.findLast((word) => word.startsWith('--changed'))?.match(/^--changed=?(.*)/) ?? [];
  if (base !== undefined) {
    const files = affectedTests(root, [...tiers.short, ...tiers.long], changesSince(base || 'main'));
    return { files, mayBeEmpty: true };
  }
  if (isSearch) return { files: Object.values(tiers).flat() };
  const tier = ['long', 'release'].find((name) => own.includes(`--${name}`)) ?? 'short';
  return { files: tiers[tier], checks: checksOfTiers[tier], isShortTier: tier === 'short' };
}

function runCheck([name, ...args]) {
  const startS = process.uptime();
  return new Promise((resolve) => {
    const options = { cwd: root, maxBuffer: Infinity };
    const { pid } = execFile(join(root, 'node_modules/.bin', name), args, options, (error, stdout, stderr) => {
      console.log(`${name}\n${stdout}${stderr}`);
      const failed = error ? [`found problems\n${stdout}${error.message}`] : [];
      resolve({ name, seconds: process.uptime() - startS, passes: 0, failed, skipped: [] });
    });
    if (pid) lowerPriority(pid, BACKGROUND_NICENESS);
  });
}

const { files, checks, mayBeEmpty, isShortTier = false } = select();
const queue = longestFirst(root, files);
if (own.includes('--list')) {
  for (const file of queue) console.log(file);
} else {
  // A forgotten `it.only` would hide the other tests of its file.
  const options = [...(checks ? ['--forbid-only'] : []), ...words];
  const running = runFiles(root, queue, options, isShortTier);
  const results = (await Promise.all([running, ...(checks ?? []).map(runCheck)])).flat();
  if (own.includes('--record')) recordDurations(root, results);
  report(results);
}

function report(results) {
  console.log('slowest files:');
  for (const { name, seconds } of results
    .toSorted((left, right) => right.seconds - left.seconds)
    .slice(0, SLOWEST_FILES))
    console.log(`${seconds.toFixed(0).padStart(5)} s  ${name}`);
  // The files' own reports may be thousands of lines up.
  const skipped = results.flatMap((result) => result.skipped);
  const failures = results.flatMap(({ name, failed }) => failed.map((failure) => `${name}: ${failure}`));
  for (const title of skipped) console.log(`skipped: ${title}`);
  for (const failure of failures) console.log(`FAILED: ${failure.slice(0, FAILURE_CHARACTERS)}`);
  const passes = results.reduce((sum, result) => sum + result.passes, 0);
  const isEmpty = passes + failures.length + skipped.length === 0 && !mayBeEmpty;
  if (isEmpty) console.error('error: no test was selected; check the paths and the pattern of --grep');
  console.log(`${passes} passed, ${failures.length} failed, ${skipped.length} skipped`);
  process.exitCode = isEmpty || failures.length > 0 ? 1 : 0;
}
