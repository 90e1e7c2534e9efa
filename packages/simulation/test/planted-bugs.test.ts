import assert from 'node:assert/strict';
import { patchedSources } from '../src/patching/bundle.ts';
import { findBug, isFoundBy } from '../src/planted-bugs/find-bug.ts';
import { leaseBugs } from '../src/planted-bugs/leases.ts';
import { plantedBugs } from '../src/planted-bugs/planted-bugs.ts';
import { policyBugs } from '../src/planted-bugs/policies.ts';

/** Nearly every such seed finds the bugs below, and costs less than a default one. */
const options = { workload: 'counters', nodes: 3, seconds: 1, faults: ['crash-many'], thresholds: [] } as const;

describe('planted bugs', () => {
  it('each fit the sources as they are', () => {
    for (const { name, patches, setting = [] } of plantedBugs) {
      assert.ok(patches.length > 0, name);
      assert.doesNotThrow(() => patchedSources([...setting, ...patches]), name);
      for (const { find, replace } of patches) assert.notEqual(replace, find, name);
    }
  });

  it('have names of their own', () => {
    const names = plantedBugs.map(({ name }) => name);
    assert.equal(new Set(names).size, names.length);
    assert.ok(names.length >= 24);
  });

  it('are each kept for a different invariant, except the rules of policies and leases', () => {
    const invariants = plantedBugs
      .filter((bug) => ![...policyBugs, ...leaseBugs].includes(bug))
      .map(({ foundBy }) => foundBy[0]);
    assert.deepEqual(invariants, [...new Set(invariants)]);
  });

  // The command `npm run prove -- planted-bugs` looks for all of them.
  for (const name of ['vote not persisted', 'ack before fsync']) {
    it(`are found by the simulation: ${name}`, async function () {
      this.timeout(600_000);
      const bug = plantedBugs.find((planted) => planted.name === name);
      assert.ok(bug !== undefined);
      const { found } = await findBug({ ...bug, options }, 20);
      assert.ok(found !== undefined && isFoundBy(bug, found.invariant), JSON.stringify(found));
    });
  }
});
