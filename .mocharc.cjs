const { pathToFileURL } = require('node:url');

const everything = [
  'packages/*/test/**/*.test.ts',
  'packages/adapters/*/test/**/*.test.ts',
  'bench/test/**/*.test.ts',
  'e2e/test/**/*.test.ts',
  'examples/*/test/**/*.test.ts',
];

module.exports = {
  'node-option': [
    `import=${pathToFileURL(require.resolve('./scripts/typescript/register.mjs'))}`,
    'conditions=@holdfast/source',
    // Tests are too short to repay eager optimization, and share their cores with other tests.
    'no-turbo-inlining',
    'no-parallel-scavenge',
    'max-semi-space-size=32',
  ],
  // Mocha runs what is named here besides the files on its command line, not instead of none.
  spec: process.argv.slice(2).some((word) => word.includes('.test.ts')) ? [] : everything,
  require: './test-kit/src/enable-debug-checks.ts',
  reporter: './scripts/reporter.mjs',
  // Detects a hang. It is not a bound on speed.
  timeout: 300_000,
};
