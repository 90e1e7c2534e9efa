// Finds test files, and reads from mocha's arguments which of them are wanted. It is CommonJS, because `.mocharc.cjs` uses it.
const { readdirSync, statSync } = require('node:fs');
const { join } = require('node:path');
const { aliases, types } = require('mocha/lib/cli/run-option-metadata.cjs');

const TEST_SUFFIX = '.test.ts';

/**
 * @param {string} folder
 * @returns {string[]} the test files in the folder and below it; none if it is no folder
 */
function testFilesIn(folder) {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  const files = readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (/^(\.|node_modules$|dist$)/.test(entry.name)) return [];
    const path = join(folder, entry.name);
    return entry.isDirectory() ? testFilesIn(path) : entry.name.endsWith(TEST_SUFFIX) ? [path] : [];
  });
  return files.sort((left, right) => left.localeCompare(right, 'en'));
}

/** @param {string[]} names of mocha's options */
function spellingsOf(names) {
  return names.flatMap((name) => [name, ...(aliases[name] ?? [])]).map((name) => (name[1] ? `--${name}` : `-${name}`));
}

const optionsWithValue = spellingsOf(
  [...types.array, ...types.number, ...types.string].filter((name) => name !== 'spec'),
);
const searchOptions = spellingsOf(['grep', 'fgrep']);

/**
 * @param {string[]} words mocha's arguments
 * @returns {{ paths: string[], isSearch: boolean }} the files, folders and globs, and whether tests are chosen by title
 */
function selectionOf(words) {
  return {
    paths: words.filter((word, index) => !word.startsWith('-') && !optionsWithValue.includes(words[index - 1])),
    isSearch: words.some((word) => searchOptions.includes(word.split('=')[0])),
  };
}

module.exports = { selectionOf, TEST_SUFFIX, testFilesIn };
