import assert from 'node:assert/strict';
import { BootstrapWorld, type Faults } from './bootstrap-world.ts';

const seeds = 400;
const faults: Faults = { lost: 0.2, restarts: 8, emptied: 0, sparesMajorities: true };

describe('nodes that start with the same options', () => {
  /** Each seed is another order of events. The world itself refuses two clusters at once, at any moment. */
  function* worlds(nodes: number, expect: number, faults: Faults): Generator<[seed: number, BootstrapWorld]> {
    for (let seed = 1; seed <= seeds; seed += 1) yield [seed, new BootstrapWorld(seed, nodes, expect, faults)];
  }

  for (const [nodes, expect, emptied] of [
    [1, 1, 2],
    [2, 2, 4],
    [3, 3, 6],
    [5, 5, 8],
    [7, 7, 8],
    // Fewer than all: as many disks may be lost as the missing ones could not make up for.
    [3, 2, 0],
    [5, 3, 0],
    [5, 4, 2],
    [7, 5, 2],
  ] as const) {
    it(`become one cluster: ${nodes} of them, ${expect} expected, ${emptied} disks emptied`, () => {
      let lost = 0;
      for (const [seed, world] of worlds(nodes, expect, { ...faults, emptied })) {
        const clusters = world.run();
        if (world.isLost) lost += 1;
        else
          assert.ok(!clusters.includes(null) && new Set(clusters).size === 1, `seed ${seed}: ${clusters.join(', ')}`);
      }
      assert.ok(lost <= 0.02 * seeds, `${lost} of ${seeds} clusters lost most disks as they began`);
    });
  }

  it('never become two, whatever disks are emptied', () => {
    const cruel = { ...faults, emptied: 20, sparesMajorities: false };
    const bootstrapped = [...worlds(3, 3, cruel)].map(([, world]) => {
      world.run();
      return world.clusters.size;
    });
    assert.ok(
      bootstrapped.some((count) => count > 1),
      'clusters that were lost whole are followed by others',
    );
  });
});
