// Tier: short
import assert from 'node:assert/strict';
import { environmentOf } from '@holdfast/client/store-environment';
import { metadata } from '../../../../test-kit/src/metadata.ts';
import { Baseline } from '../src/baseline.ts';
import { Deadline } from '../src/deadline.ts';
import type { StoreClient } from '../src/options.ts';
import { saveWhole } from '../src/whole-save.ts';

describe('saving a whole session', () => {
  it('retries after a conflict from another copy of the package', async () => {
    const failure = { code: 'CONFLICT', id: 'a', currentRevision: 2 };
    const conflict = Object.assign(new Error('conflict'), { name: 'RequestError', code: failure.code, failure });
    const attempts: unknown[] = [];
    const client = {
      getRaw: async () => ({ metadata, data: new Uint8Array() }),
      decodeValue: () => (attempts.length === 0 ? {} : { theirs: 1 }),
      store: async (_id: string, data: unknown) => {
        if (attempts.push(data) === 1) throw conflict;
        return metadata;
      },
    } as unknown as StoreClient;
    const baseline = new Baseline(environmentOf(), 'a', metadata, () => ({}));
    await saveWhole(client, 'a', baseline, { set: { ours: 1 } }, {}, new Deadline(environmentOf(), 60_000));
    assert.deepEqual(attempts, [{ ours: 1 }, { theirs: 1, ours: 1 }]);
  });
});
