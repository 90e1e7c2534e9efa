import assert from 'node:assert/strict';
import { Administration, type AdministrationPorts } from '../src/membership/administration.ts';

/** Node 1 and the learner 6 are drained, 4 does not respond, and 5 is down. */
function administrationOf(raft: object = {}, votersOutgoing: number[] = []) {
  const seen: unknown[] = [];
  const change = async (...args: unknown[]) => seen.push(args.at(-1));
  const administration = new Administration({
    replica: {
      raft: { id: 1, isLeader: true, hasPendingConfChange: false, ...raft },
      machine: { conf: { voters: [1, 2, 3, 4, 5], learners: [6], votersOutgoing }, member: () => undefined },
      membership: { remove: change },
    },
    isReachable: (id: number) => id !== 1 && id !== 5,
    isDrained: async (id: number) => (id === 4 || id === 5 ? assert.fail() : id === 1 || id === 6),
    members: () => ({ items: [] }),
    clusterEvents: { record: (_level: string, _kind: string, text: string) => seen.push(text) },
  } as unknown as AdministrationPorts);
  return { administration, seen };
}

describe('a removal', () => {
  for (const [nodeId, isLeader, leaving] of [
    [2, true, [1, 4, 6]],
    [1, true, [4, 6]],
    [5, true, []],
    [2, false, []],
  ] as const) {
    it(`of node ${nodeId} at a ${isLeader ? 'leader' : 'follower'} does not count on [${leaving}], and shows to drains`, async () => {
      const { administration, seen } = administrationOf({ isLeader });
      const removal = administration.run({ type: 'remove-member', nodeId });
      assert.equal(administration.isChangingMembers, true);
      await removal;
      assert.deepEqual(
        [seen, administration.isChangingMembers],
        [[leaving, `node ${nodeId} was removed by an operator`], false],
      );
    });
  }

  it('also shows while the leader has it pending, or the configuration is joint', () => {
    const pending = { hasPendingConfChange: true };
    const nodes = [
      administrationOf(pending),
      administrationOf({}, [1]),
      administrationOf({ ...pending, isLeader: false }),
    ];
    assert.deepEqual(
      nodes.map(({ administration }) => administration.isChangingMembers),
      [true, true, false],
    );
  });

  it('makes a later drain of that node fail', () =>
    assert.rejects(administrationOf().administration.drain({ type: 'drain', nodeId: 9, forMs: 1 }), /not a member/));
});
