// Tier: short
import assert from 'node:assert/strict';
import type { Membership } from '../src/members/membership.ts';
import { fakeMembers } from './fake-members.ts';

interface State {
  readonly voters?: number[];
  readonly down?: number[];
  readonly drained?: number[];
  readonly removed?: number[];
  /** The peer ID of the learner. */
  readonly peerId?: string;
}

/** By default, the voters are 1 to 3, named a to c, and the learner 4 is named d. All have caught up. */
function clusterOf({ voters = [1, 2, 3], down = [], drained = [], removed = [], peerId = 'peer-d' }: State) {
  const fake = fakeMembers();
  Object.assign(fake.conf, { voters, learners: voters.includes(4) ? [] : [4] });
  [fake.names[4], fake.peerIds[4]] = ['d', peerId];
  for (const id of [2, 3, 4]) {
    fake.progress.set(id, { match: 936, isHeard: true, state: 'StateReplicate' });
    fake.reachable[down.includes(id) ? 'delete' : 'add'](id);
  }
  for (const id of drained) fake.drained.add(id);
  for (const id of removed) fake.removed.add(id);
  return fake;
}

describe('the guards of a membership change', () => {
  const promotions: readonly [State, isSafe: boolean][] = [
    [{ down: [3] }, true],
    [{ drained: [4] }, true],
    [{ drained: [4], down: [3] }, false],
    [{ drained: [3, 4] }, false],
    [{ drained: [4], down: [3], peerId: 'peer-c' }, true],
  ];
  for (const [state, isSafe] of promotions) {
    it(`${isSafe ? 'allow' : 'refuse'} a promotion, automatic or requested, given ${JSON.stringify(state)}`, async () => {
      const { membership, proposed } = clusterOf(state);
      membership.onTick();
      const promoted = membership.promote(4, 1_000);
      assert.equal(proposed.length, isSafe ? 2 : 0);
      if (!isSafe) await assert.rejects(promoted, /\bd is drained, and the quorum would depend on it/);
    });
  }

  const four = [1, 2, 3, 4];
  const changes: readonly [string, State, (membership: Membership) => Promise<void>, outcome: RegExp | string][] = [
    [
      'a removal that needs a drained voter',
      {},
      (members) => members.remove(3, 9, [2]),
      /removing c .* do not respond: b$/,
    ],
    ['a removal that can spare a drained voter', { voters: four }, (members) => members.remove(3, 9, [2]), '3'],
    [
      'a removal that leaves half of the voters',
      { down: [2] },
      (members) => members.remove(3, 9),
      /only 1 of 2 voters/,
    ],
    ['the removal of a stranger', {}, (members) => members.remove(9, 9), /node 9 is not a member/],
    ['the removal of the last voter', { voters: [1] }, (members) => members.remove(1, 9), /a is the last voter/],
    [
      'a replacement with swapped arguments',
      { voters: four, down: [3] },
      (members) => members.replace(4, 3, 9),
      /3 is down/,
    ],
    ['a replacement by a voter', { voters: four }, (members) => members.replace(3, 1, 9), '1,3'],
    [
      'the replacement of a removed member',
      { voters: [1], removed: [3] },
      (members) => members.replace(3, 4, 9),
      '4,3',
    ],
    ["the leader's replacement, but only after a transfer", {}, (members) => members.replace(1, 4, 9), ''],
  ];
  for (const [name, state, change, outcome] of changes) {
    it(`${typeof outcome === 'string' ? 'allow' : 'refuse'} ${name}`, async () => {
      const { membership, proposed } = clusterOf(state);
      const changed = change(membership);
      const ids = proposed.flatMap(({ change }) => change.changes.map(({ nodeId }) => nodeId)).join();
      assert.equal(ids, typeof outcome === 'string' ? outcome : '');
      if (typeof outcome !== 'string') await assert.rejects(changed, outcome);
    });
  }

  it('report a change as unknown if it is in effect, but not yet known to a majority', async () => {
    const { membership, known } = clusterOf({});
    known.areMembersKnown = false;
    await assert.rejects(membership.promote(3, 0), { code: 'TIMEOUT' });
  });

  it('let a sole voter promote its replacement, which cannot lead yet', () => {
    const { membership, progress, proposed } = clusterOf({ voters: [1] });
    for (const peer of progress.values()) Object.assign(peer, { isLearner: true });
    void membership.replace(1, 4, 9);
    assert.equal(proposed.length, 1);
  });

  it('repeat an automatic promotion every 250 ms', async () => {
    const { membership, clock, proposed } = clusterOf({});
    for (const passedMs of [1_000, 249, 1]) await clock.pass(passedMs).then(() => membership.onTick());
    assert.deepEqual(
      proposed.map(({ atMs }) => atMs),
      [1_000, 1_250],
    );
  });
});
