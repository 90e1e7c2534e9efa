const { dirname, resolve } = require('node:path');
const { pathToFileURL } = require('node:url');
const { selectionOf, TEST_SUFFIX, testFilesIn } = require('./scripts/test-selection.cjs');

const { paths } = selectionOf(process.argv.slice(2));
/** Mocha finds a folder's own files. Its `--recursive` would follow the links in `node_modules` to other packages' tests. */
const inSubfolders = (path) => testFilesIn(path).filter((file) => resolve(dirname(file)) !== resolve(path));

module.exports = {
  'node-option': [
    `import=${pathToFileURL(require.resolve('./scripts/typescript/register.mjs'))}`,
    'conditions=@holdfast/source',
    // Tests are too short to repay eager optimization, and share their cores with other tests.
    // Before Node.js 24, the cheaper optimizer Maglev cannot take TurboFan's place.
    Number.parseInt(process.versions.node, 10) >= 24 ? 'no-turbofan' : 'no-turbo-inlining',
    'single-threaded-gc',
    'heap-growing-percent=200',
    'min-semi-space-size=16',
    'max-semi-space-size=32',
  ],
  extension: [TEST_SUFFIX],
  // Mocha runs these in addition to the paths on its command line.
  spec: paths.length === 0 ? testFilesIn('.') : paths.flatMap(inSubfolders),
  require: './test-kit/src/mocha-setup.ts',
  reporter: './scripts/reporter.mjs',
  // Detects a hang. It is not a bound on speed.
  timeout: 300_000,
};
