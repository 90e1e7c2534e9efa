// Tier: short
import assert from 'node:assert/strict';
import { MACHINE_VERSION_MAX } from '@holdfast/protocol';
import { LAST_RESTORE_ID, SERVED_VERSION } from '@holdfast/sessions';
import { store } from '../../sessions/test/harness.ts';
import { openSurvivor, planRecovery, recover, salvageSurvivor } from '../src/index.ts';
import { directoryWith, record, recovered, useDirectories } from './stored-directories.ts';

describe('the logins of a recovered node', () => {
  useDirectories();
  const many = Array.from({ length: 1_200 }, (_, number) => `app:${number}`);
  const logins = ['ann', `shop:login:t${'0'.repeat(31)}`, ...many];
  const others = ['app:transition', 'counter', `sess:${'a'.repeat(32)}`];
  const policy = { type: 'set-policy', pattern: 'app:*', db: 0, stayDeletedMs: 60_000 } as const;

  async function open(opener = openSurvivor, version = MACHINE_VERSION_MAX) {
    const writes = [...logins, ...others].map((id) => store(id, id === 'ann' ? { user: 'ann' } : {}));
    const { ports } = await directoryWith([[policy], writes], [], undefined, false, version);
    return { ports, survivor: await opener(ports, record) };
  }

  for (const [opener, version] of [
    [openSurvivor, SERVED_VERSION],
    [salvageSurvivor, MACHINE_VERSION_MAX],
  ] as const) {
    it(`need a choice, and are ended for good, unlike other keys: ${opener.name} at version ${version}`, async () => {
      const { ports, survivor } = await open(opener, version);
      const plan = await planRecovery(survivor, { wallMs: Date.UTC(2030, 0, 1), dropSessions: false });
      assert.deepEqual([plan.logins, plan.sessionLikeKeys], [1_202, 1]);
      await assert.rejects(recover(ports, survivor, plan), /holds 1202 logins.*nothing was changed/);
      await recovered(
        ports,
        survivor,
        (machine) => {
          assert.deepEqual(
            [...logins, ...others].filter((id) => machine.get(id)),
            others,
          );
          assert.ok(machine.tombstoneUsage.count >= logins.length);
        },
        false,
        'end',
      );
    });
  }

  for (const choice of ['end', 'keep'] as const) {
    it(`${choice === 'end' ? 'are not' : 'are'} left to the merge of an earlier backup after "${choice}"`, async () => {
      const { ports, survivor } = await open();
      await recovered(
        ports,
        survivor,
        ({ restores, revision }) =>
          assert.equal(restores.outcome(LAST_RESTORE_ID).revision, choice === 'end' ? revision : 0),
        false,
        choice,
      );
    });
  }
});
