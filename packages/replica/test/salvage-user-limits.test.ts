// Tier: short
import assert from 'node:assert/strict';
import { encodeValue } from '@holdfast/protocol';
import { store } from '../../sessions/test/harness.ts';
import { salvageSurvivor } from '../src/index.ts';
import { directoryWith, overwriteText, record, useDirectories } from './stored-directories.ts';

describe("a salvage that has lost one of a user's sessions", () => {
  useDirectories();

  for (const whenFull of ['reject', 'drop-oldest'] as const) {
    it(`keeps no session that a limit with ${whenFull} has kept out, and reports the login`, async () => {
      // The value fills a block, so that one session can be lost without the other.
      const login = (id: string, user = 'ann') =>
        store(id, {
          data: encodeValue(`value of ${id}`.padEnd(9_000, '.')),
          user,
          userLimit: { sessions: 2, whenFull },
        });
      const { ports } = await directoryWith(
        [[login('first')], [login('second')]],
        [login('third'), login('other', 'bob')],
      );
      await overwriteText(ports, 'value of second');
      const { machine, losses, close } = await salvageSurvivor(ports, record);
      const present = ['first', 'second', 'third', 'other'].filter((id) => machine.get(id) !== undefined);
      await close();
      // Without `second`, a plain replay would admit `third` and keep `first`.
      const excluded = whenFull === 'reject' ? 'third' : 'first';
      const uncertainIds = losses.uncertainWrites.flatMap(({ ids }) => ids);
      assert.ok(losses.sessions.some(({ id }) => id === 'second'));
      assert.ok(!present.includes(excluded) && present.includes('other'), `present: ${present}`);
      assert.ok(uncertainIds.includes(excluded) && !uncertainIds.includes('other'), `uncertain: ${uncertainIds}`);
    });
  }
});
