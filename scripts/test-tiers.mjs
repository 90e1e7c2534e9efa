// A test file says in its first line which tier it is in.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { testFilesIn } from './test-selection.cjs';

/**
 * @param {string} root of the repository
 * @returns {Record<'short' | 'long' | 'release', string[]>} the files of each tier, relative to the root
 */
export function filesOfTiers(root) {
  const tiers = { short: [], long: [], release: [] };
  for (const file of testFilesIn(root).map((path) => relative(root, path))) {
    const [, tier = 'long'] = /^\/\/ Tier: (.*)/.exec(readFileSync(join(root, file), 'utf8')) ?? [];
    if (!Object.hasOwn(tiers, tier)) throw new Error(`${file} names the tier "${tier}": use short or release`);
    tiers[tier].push(file);
  }
  return tiers;
}
