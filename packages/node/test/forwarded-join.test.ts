import assert from 'node:assert/strict';
import { type Failure, isRetryable, RequestError } from '@holdfast/protocol';
import { removedFromCluster } from '@holdfast/replica';
import { MemberAdmission, type MemberAdmissionPorts } from '../src/membership/member-admission.ts';

/** What a joiner hears from a follower whose leader refuses the forwarded request. */
async function refusalAfter(failure: Failure): Promise<Failure> {
  const admission = new MemberAdmission({
    raft: { isLeader: false, lead: 2 },
    directory: { members: () => [], byPeerId: () => undefined },
    queries: { handle: () => {}, query: () => Promise.reject(new RequestError(failure)) },
  } as unknown as MemberAdmissionPorts);
  const request = { peerId: 'joiner', nonce: 'nonce', name: 'n5', address: '10.0.0.5:7400' };
  const error = await admission.admit(request as Parameters<MemberAdmission['admit']>[0]).catch((error) => error);
  assert.ok(error instanceof RequestError);
  return error.failure;
}

describe('a join through a follower', () => {
  it('tries the next address if that follower has been removed', async () => {
    const failure = await refusalAfter({ code: 'NOT_AUTHORISED', problem: 'peer-1 is not a known member', hint: '' });
    assert.ok(isRetryable(failure), failure.code);
  });

  it('ends if the leader refuses the joiner itself', async () => {
    const taken: Failure = { code: 'VALIDATION', problem: 'the name is taken', hint: 'choose another' };
    for (const failure of [taken, removedFromCluster().failure]) assert.deepEqual(await refusalAfter(failure), failure);
  });
});
