// Divides the test files among the runs of mocha. A file says which tier it is in, and its folder decides the run within that tier.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { testFilesIn } from './test-selection.cjs';

/** A file with this line is in the short tier. Every other file is in the long tier. */
const shortMark = /^\/\/ Tier: short$/m;

/** Packages whose tests in the short tier open no sockets and use no real time, so they can run in parallel. */
const pure = /^packages\/(api-json|base|linearizability|monitoring|protocol|raft|replica|sessions|storage|tables)\//;

/** A file belongs to the first run of its tier whose pattern matches its path. Each tier's last pattern matches every path. */
const patterns = {
  short: {
    unit: pure,
    // Their timeouts are a few hundred milliseconds, so they run before any node process starts.
    network: /^packages\/(client|transport)\//,
    simulation: /^packages\/simulation\//,
    clusters: /^(e2e|bench|packages\/cli)\//,
    'in-process nodes': /^/,
  },
  long: {
    integration: pure,
    simulation: /^packages\/simulation\//,
    'command line': /^(bench|packages\/cli)\//,
    smoke: /^e2e\/test\/smoke\.test\.ts$/,
    // Their nodes run in the test process. Other scenarios start processes on ports from `test-kit/src/free-port.ts`.
    'in-process scenarios': /^examples\/|^e2e\/test\/(access\/|(readmes|redis-applications)\.test\.ts$)/,
    'e2e [a-c]': /^e2e\/.*\/[a-c][^/]*$/,
    'e2e [d-e]': /^e2e\/.*\/[d-e][^/]*$/,
    'e2e [f-k]': /^e2e\/.*\/[f-k][^/]*$/,
    'e2e [!a-k]': /^e2e\//,
    'in-process nodes': /^/,
  },
};

/**
 * @param {string} root of the repository
 * @returns {Record<'short' | 'long', Record<string, string[]>>} the files of each run, relative to the root
 */
export function filesOfRuns(root) {
  const emptyRuns = (tier) => Object.fromEntries(Object.keys(patterns[tier]).map((name) => [name, []]));
  const runs = { short: emptyRuns('short'), long: emptyRuns('long') };
  for (const file of testFilesIn(root).map((path) => relative(root, path))) {
    const tier = shortMark.test(readFileSync(join(root, file), 'utf8')) ? 'short' : 'long';
    const [name] = Object.entries(patterns[tier]).find(([, pattern]) => pattern.test(file));
    runs[tier][name].push(file);
  }
  return runs;
}
