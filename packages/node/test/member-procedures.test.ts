import assert from 'node:assert/strict';
import {
  memberToDrain,
  promoteMember,
  removeMember,
  replaceLostVoter,
  replaceMember,
  stepDown,
} from '../src/procedures/index.ts';
import { FakeCluster } from './fake-cluster.ts';

describe("an operator's command", () => {
  it('finds a member by its name, address or ID, and refuses to guess', async () => {
    const { client, changes } = new FakeCluster({ 3: { name: 'n2' } });
    await promoteMember(client, 'n1');
    await replaceMember(client, '@2', '3');
    await assert.rejects(removeMember(client, 'n2'), /2 members are named n2: ids 2 and 3/);
    await assert.rejects(removeMember(client, 'n9'), /no member is named n9/);
    await assert.rejects(replaceMember(client, 'n1', '1'), /cannot replace itself/);
    assert.deepEqual(changes, ['promote-member 1', 'replace-member 2 3']);
  });

  it('drains the running one of two namesakes, and prefers a name to an ID', async () => {
    const { client } = new FakeCluster({ 1: { leader: null }, 2: { name: '1', state: 'down' }, 3: { name: '1' } });
    const found = await Promise.all(['1', '2', '@1'].map((name) => memberToDrain(client, name, true)));
    assert.deepEqual(
      found.map(({ nodeId }) => nodeId),
      [3, 2, 1],
    );
  });

  it('waits for an unknown name only at a node that may be behind', async () => {
    for (const { client } of [new FakeCluster({ 1: { leader: null } }), new FakeCluster({}, 0)]) {
      await assert.rejects(memberToDrain(client, 'n9', true), { code: 'NOT_READY' });
      await assert.rejects(memberToDrain(client, 'n9'), { code: 'VALIDATION' });
    }
    await assert.rejects(memberToDrain(new FakeCluster().client, 'n9', true), { code: 'VALIDATION' });
  });

  it('gives a transfer of leadership its own timeout, or one that suits the election timeout', async () => {
    const cluster = new FakeCluster({ 1: { electionTimeoutMs: 1_000 } });
    await stepDown(cluster.client, undefined);
    cluster.onRequest = ({ type }) => type === 'overview' && 'NOT_READY';
    await stepDown(cluster.client, 'n3', 9);
    assert.deepEqual(
      [cluster.changes, cluster.timeoutsMs],
      [
        ['step-down', 'step-down 3'],
        [7_000, 9],
      ],
    );
  });
});

describe('--replace-lost', () => {
  const own = { name: 'n2', peerId: 'p3' };

  it('logs each attempt, and ends as soon as nothing is left to replace', async () => {
    for (const [name, levels, tookMs] of [
      ['n2', ['debug', 'warn'], 1_000],
      ['other', [], 0],
    ] as const) {
      const cluster = new FakeCluster({ 2: { name, state: 'down' }, 3: { name: 'n2', role: 'learner' } });
      cluster.onRequest = ({ type }) => type === 'replace-member' && cluster.elapsedMs === 0 && 'NO_QUORUM';
      const logged: string[] = [];
      await replaceLostVoter(cluster, own, (level) => logged.push(level), new AbortController().signal);
      assert.deepEqual([logged, cluster.elapsedMs], [levels, tookMs]);
    }
  });

  it('closes its client at shutdown without waiting for a request', async () => {
    const [cluster, stopping] = [new FakeCluster(), new AbortController()];
    const running = replaceLostVoter(
      { ...cluster, client: await cluster.connectTo('@3') },
      own,
      () => {},
      stopping.signal,
    );
    stopping.abort();
    assert.equal(cluster.connections, 0);
    await running;
  });
});
