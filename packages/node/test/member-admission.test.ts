import assert from 'node:assert/strict';
import { type Failure, RequestError } from '@holdfast/protocol';
import { removedFromCluster } from '@holdfast/replica';
import type { JoinRequest } from '../src/membership/join-protocol.ts';
import { MemberAdmission, type MemberAdmissionPorts } from '../src/membership/member-admission.ts';

/** The voter n1 and the learner n2 run, and n3 is down. n4 has an ID but is no member, and ID 9 was removed. */
function admissionOn(raft = { isLeader: true, lead: 1 }, leadersRefusal?: Failure) {
  const members = [1, 2, 3, 4].map((id) => ({ nodeId: id, name: `n${id}`, peerId: `p${id}`, address: `@${id}` }));
  const conf = { voters: [1, 3], learners: [2], votersOutgoing: [], learnersNext: [] };
  const state = { nowMs: 10_000, running: [1, 2, 4], steps: [] as string[] };
  const step = (name: string) => async () => ({ nodeId: state.steps.push(name) });
  let onForwarded = (_request: JoinRequest): Promise<unknown> => assert.fail();
  const admission = new MemberAdmission({
    raft,
    machine: () => ({ members, conf, version: 11 }),
    commands: { passTime: step('commit'), run: step('allocate') },
    membership: { addLearner: step('add') },
    queries: {
      handle(_kind: string, handler: typeof onForwarded) {
        onForwarded = handler;
      },
      query: leadersRefusal ? () => Promise.reject(new RequestError(leadersRefusal)) : step('forward'),
    },
    directory: {
      members: () => members,
      byPeerId: (id: string) => members.find(({ peerId }) => peerId === id),
      isRemoved: (id: number) => id === 9,
    },
    clock: { monotonicMs: () => state.nowMs },
    isReachable: (id: number) => state.running.includes(id),
  } as unknown as MemberAdmissionPorts);
  const joiner = { peerId: 'new', nonce: 'nonce', name: 'new', address: 'new', machineVersion: 11 };
  const join = async (request: Partial<JoinRequest> = {}) => admission.admit({ ...joiner, ...request });
  return { state, members, join, receive: () => onForwarded(joiner) };
}

describe('a node that joins through the leader', () => {
  const admitted = {
    'the name and address of a stopped member': { name: 'n3', address: '@3' },
    'the name of a node that is no member': { name: 'n4' },
    "a stopped member's key and a free name": { peerId: 'p3' },
    "a removed ID but a member's key": { peerId: 'p3', name: 'n3', formerNodeId: 9 },
    'an ID that was not removed': { formerNodeId: 3 },
  };
  for (const [name, request] of Object.entries(admitted)) {
    it(`is admitted with ${name}`, async () => {
      const { join, state } = admissionOn();
      await join(request);
      assert.deepEqual(state.steps, ['commit', 'allocate', 'add']);
    });
  }

  const refused = [
    ["a running member's key", { peerId: 'p2' }, /in use by the member at @2/, []],
    ["a running member's address", { address: '@2' }, /n2 is already running at that address/, []],
    ["one member's key and another's name", { peerId: 'p3', name: 'n1' }, /belongs to member n3/, []],
    ["a running voter's name", { name: 'n1' }, /already named n1/, ['commit']],
    ["a running learner's name", { name: 'n2' }, /already named n2/, ['commit']],
    ['an older state machine', { machineVersion: 10 }, /too old to join/, ['commit']],
    ['a removed ID', { formerNodeId: 9 }, removedFromCluster(), ['commit']],
  ] as const;
  for (const [name, request, error, steps] of refused) {
    it(`is refused with ${name}`, async () => {
      const { join, state } = admissionOn();
      await assert.rejects(join(request), error);
      assert.deepEqual(state.steps, steps);
    });
  }

  it('is refused if the owner of its key returns during the join', async () => {
    const { join, state } = admissionOn();
    const joining = join({ peerId: 'p3' });
    state.running.push(3);
    await assert.rejects(joining, /in use/);
  });

  for (const shared of [{ name: 'n3' }, { peerId: 'p3' }]) {
    it(`may keep its name and key if another stopped member has ${JSON.stringify(shared)} too`, async () => {
      const { join, state, members } = admissionOn();
      Object.assign(members[1] ?? {}, shared);
      state.running = [1];
      await join({ peerId: 'p3', name: 'n3' });
      assert.equal(state.steps.at(-1), 'add');
    });
  }

  it('has its name to itself for three seconds', async () => {
    const { join, state } = admissionOn();
    await Promise.all([join(), join()]);
    state.nowMs += 3_000;
    await assert.rejects(join({ peerId: 'other' }), /another node named new is joining/);
    state.nowMs += 1;
    await join({ peerId: 'other' });
  });
});

describe('a join through a follower', () => {
  const follower = { isLeader: false, lead: 2 };

  it('is checked for conflicts, and forwarded only once and only to a leader', async () => {
    const { join, receive, state } = admissionOn(follower);
    await join();
    await assert.rejects(join({ peerId: 'p2' }), /in use/);
    await assert.rejects(receive(), { code: 'NOT_READY' });
    await assert.rejects(admissionOn({ ...follower, lead: 0 }).join(), { code: 'NO_QUORUM' });
    assert.deepEqual(state.steps, ['forward']);
  });

  it('goes on to the next address if that follower has been removed', async () => {
    const unknown: Failure = { code: 'NOT_AUTHORISED', problem: 'unknown', hint: '', reason: 'unknown-member' };
    await assert.rejects(admissionOn(follower, unknown).join(), { code: 'NOT_READY' });
  });

  it('ends if the leader refuses the joiner itself', async () => {
    const taken: Failure = { code: 'VALIDATION', problem: 'the name is taken', hint: 'choose another' };
    for (const failure of [taken, removedFromCluster().failure])
      await assert.rejects(admissionOn(follower, failure).join(), { failure });
  });
});
