import assert from 'node:assert/strict';
import { encodeCommandBody } from '@holdfast/protocol';
import { AbandonedWrites } from '../src/abandoned-writes.ts';
import { ClientIdentity } from '../src/identity.ts';
import { OpenRequest } from '../src/open-request.ts';

describe('an abandoned deletion', () => {
  /** Whether the next write makes the cluster refuse a delayed copy of the deletion. */
  function isFenced(writes: AbandonedWrites): boolean {
    const identity = new ClientIdentity(new Uint8Array(16));
    const body = encodeCommandBody({ type: 'delete', ids: ['a'] });
    const newDeletion = () => new OpenRequest('delete', body, ['a'], 1_000, () => {}, false, 0);
    const abandoned = Object.assign(newDeletion(), { identity, sequence: identity.begin(0) ?? assert.fail() });
    identity.abandon(abandoned.sequence);
    writes.add(abandoned);
    assert.equal(writes.fence(newDeletion(), identity), true);
    return identity.lowestUnanswered(abandoned.sequence + 1) > abandoned.sequence;
  }

  it("is fenced by a proxy's next write", () => {
    assert.equal(isFenced(new AbandonedWrites(true)), true);
  });

  it('can still be retried by any other client', () => {
    assert.equal(isFenced(new AbandonedWrites()), false);
  });
});
