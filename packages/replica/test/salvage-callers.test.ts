import assert from 'node:assert/strict';
import { sinceVersion } from '@holdfast/protocol';
import { type Request, store } from '../../sessions/test/harness.ts';
import { salvageSurvivor } from '../src/index.ts';
import { directoryWith, overwriteText, record, useDirectories } from './stored-directories.ts';

/** Lets the log be trimmed, so that it cannot rebuild the state. */
const padding = [0, 1].map(() => Array.from({ length: 40 }, (_, i) => store(`${i}`.padEnd(200, '.'))));

describe('salvaging a data directory that has lost the record of a caller', () => {
  useDirectories();

  it('does not revive the device that this caller has ended', async () => {
    const requiredIds = ['lost-caller'];
    const ending: Request = { type: 'revoke-keys', user: 'ann', db: 0, prefix: '', exceptId: null, requiredIds };
    // A large value is stored apart from its row, so its damage loses no other session.
    const caller = store('lost-caller', { user: 'admin', data: Buffer.from('large value'.padEnd(20_000, '.')) });
    const checkpoint = [[caller, store('thief', { user: 'ann' })], ...padding];
    const tail = [ending, store('new')];
    const { ports } = await directoryWith(checkpoint, tail, undefined, false, sinceVersion.requiredIds);
    await overwriteText(ports, 'large value');
    const { machine, close } = await salvageSurvivor(ports, record);
    const present = ['lost-caller', 'thief', 'new'].filter((id) => machine.get(id) !== undefined);
    await close();
    assert.deepEqual(present, ['new']);
  });
});
