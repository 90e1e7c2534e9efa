/** Real processes on disks that fail; longer: `npm run prove -- faults`, `npm run prove -- power-cuts`. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { skip } from '../../packages/base/test/skip.ts';
import { fsyncError } from '../src/faults/disk-faults.ts';
import { FaultScene } from '../src/faults/rounds.ts';
import { engineBit } from '../src/faults/state-faults.ts';
import { canCutPower } from '../src/mounts.ts';
import { Pace } from '../src/pace.ts';
import { powerCuts } from '../src/power-cuts.ts';
import { seededRandom } from '../src/seeded-random.ts';

describe('a node whose disk fails under load', function () {
  this.timeout(600_000);
  let scene: FaultScene | undefined;

  // They depend on the real fsync and LevelDB, and have the same flags. The simulator injects the other faults.
  describe('in one cluster', () => {
    after(() => scene?.[Symbol.asyncDispose]());

    for (const fault of [fsyncError, engineBit]) {
      it(`serves again, nothing lost and nothing wrong: ${fault.name}`, async function () {
        const missing = await fault.missing();
        if (missing !== undefined) skip(this, `requires ${missing}`);
        scene ??= await FaultScene.open(fault, seededRandom(1), new Pace());
        const { wrong, acknowledged, reads } = await scene.round(fault, 0);
        assert.deepEqual(wrong, []);
        assert.ok(acknowledged > 0 && reads > 0);
      });
    }
  });

  it('serves again, nothing lost and nothing wrong: power cuts of one node and of all', async function () {
    const scratch = await mkdtemp(join(tmpdir(), 'holdfast-probe-'));
    const isPossible = await canCutPower(scratch);
    await rm(scratch, { recursive: true, force: true });
    if (!isPossible) skip(this, 'requires permission to mount loop devices');
    const { wrong, acknowledged } = await powerCuts({ ofOne: 1, ofAll: 1, pace: new Pace() }, seededRandom(1));
    assert.deepEqual(wrong, []);
    assert.ok(acknowledged > 0);
  });
});
