// Tier: release
import assert from 'node:assert/strict';
import { readOptions, type Search } from '../src/options.ts';
import { runSeeds } from '../src/parallel.ts';
import { SearchSummary } from '../src/search-summary.ts';

async function summaryOf(args: string, overrides: Partial<Search>): Promise<string> {
  const search = readOptions(`${args} --processes 1 --nodes 1 --faults none --workload reads`.split(' '));
  assert.ok('seeds' in search);
  const summary = new SearchSummary();
  await runSeeds({ ...search, ...overrides }, (report) => summary.add(report));
  return summary.lines(1_000, 1).join('\n');
}

describe('a search', function () {
  this.timeout(600_000);

  it('begins no seed once its time is up, and names what it has not reached', async () => {
    const summary = await summaryOf('--seeds 1..1000000 --seconds 1', { durationMs: 500 });
    assert.match(summary, /^[1-9]\d? seeds, 0 violations$/m);
    assert.match(summary, /^states never reached: .*\bsalvages\b/m);
    assert.doesNotMatch(summary, /^states never reached: .*\boperations\b/m);
    assert.match(summary, /^thresholds never reached: .*proxy\.tokenGraceMs/m);
  });

  it('stops a seed that does not end, continues, and lists all that have failed', async () => {
    const summary = await summaryOf('--seeds 7..8 --seconds 100000000', { seedTimeoutMs: 200 });
    assert.match(summary, /^2 seeds, 2 violations\n {2}"a run ends": seeds 7,8$/m);
  });

  it('with --minutes has no last seed that it could reach', () => {
    const search = readOptions(['--minutes', '90']);
    assert.ok('seeds' in search);
    assert.equal(search.durationMs, 90 * 60_000);
    assert.ok(search.seeds.to - search.seeds.from > 1e9);
  });
});
