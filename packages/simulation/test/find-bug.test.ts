// Tier: release
import assert from 'node:assert/strict';
import { findBug } from '../src/planted-bugs/find-bug.ts';
import { plantedBugs } from '../src/planted-bugs/planted-bugs.ts';

/** Nearly every such seed finds the bugs below, and costs less than a default one. */
const options = { workload: 'counters', nodes: 3, seconds: 1, faults: ['crash-many'], thresholds: [] } as const;

describe('planted bugs', () => {
  it('are told from a change that breaks nothing', async function () {
    this.timeout(600_000);
    const [some] = plantedBugs;
    assert.ok(some !== undefined);
    const patches = some.patches.map(({ file, find }) => ({ file, find, replace: `${find} ` }));
    assert.equal((await findBug({ ...some, options, patches }, 1)).found, undefined);
  });

  it('count only when the same seed holds without them', async function () {
    this.timeout(600_000);
    const [some] = plantedBugs;
    assert.ok(some !== undefined);
    const { found, unproven } = await findBug({ ...some, options, setting: some.patches, patches: [] }, 2);
    assert.equal(found, undefined);
    assert.ok(unproven.length > 0);
  });
});
