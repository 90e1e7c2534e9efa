/** What an operator gets from a drain: its verdict, which nodes are left drained, and who leads afterward. */
import assert from 'node:assert/strict';
import type { FailureCode, Request } from '@holdfast/protocol';
import { type DrainRequest, SafeDrain } from '../src/procedures/index.ts';
import { type Condition, FakeCluster } from './fake-cluster.ts';

type Conditions = Record<number, Condition>;
type Options = Partial<DrainRequest>;
const down = { state: 'down', isHidden: true };
const drained = { findings: ['node-drained'] };
const lowMemory = { memoryShare: 0.8 };
const [waits, isForced, isDryRun] = [true, true, true];

/** Drains n3 unless the options name another node. `text` has the reports, followed by the error if there is one. */
async function drain(cluster: FakeCluster, options: Options = {}) {
  const lines: string[] = [];
  const request = { name: 'n3', forMs: 60_000, waits: false, timeoutMs: 5_000, ...options };
  const result = await new SafeDrain(cluster, { ...request, report: (line) => lines.push(line) })
    .run()
    .catch((error) => void lines.push(error.failure?.problem ?? error.message));
  assert.equal(cluster.connections, 0, 'every connection is closed');
  return { result, text: lines.join('\n') };
}

async function assertApproved(cluster: FakeCluster, options: Options = {}, reports = /^$/) {
  const { result, text } = await drain(cluster, options);
  assert.ok(result, text);
  assert.match(text, reports);
  return result;
}

/** A refused drain must leave its node in service. */
async function assertRefused(cluster: FakeCluster, options: Options, reports: RegExp): Promise<void> {
  const { result, text } = await drain(cluster, options);
  assert.equal(result, undefined);
  assert.match(text, reports);
  assert.ok(!cluster.drainedIds.includes(Number((options.name ?? 'n3').slice(1))), 'the node is not left drained');
}

function clusterThatFails(type: Request['type'], code: FailureCode): FakeCluster {
  const cluster = new FakeCluster();
  cluster.onRequest = (request) => request.type === type && code;
  return cluster;
}

describe('a drain', () => {
  it('marks its node as drained, unless it is a dry run or the node has stopped', async () => {
    for (const [target, options, isMarked] of [
      [{}, {}, true],
      [{}, { waits }, true],
      [{ state: 'down' }, {}, true],
      [{ isHidden: true }, {}, true],
      [{}, { isDryRun }, false],
      [down, { waits }, false],
      [down, { isForced }, false],
    ] as const) {
      const cluster = new FakeCluster({ 3: target });
      const result = await assertApproved(cluster, options);
      assert.deepEqual(result, { node: 'n3', othersUp: 2, voters: 3, leader: 'n1', isMarked });
      assert.deepEqual(cluster.drainedIds, isMarked ? [3] : []);
    }
  });

  it("warns on another member's host, where a restart would stop the wrong node", async () => {
    await assertApproved(new FakeCluster(), { hostName: 'n2' }, /do not stop n2$/);
    await assertApproved(new FakeCluster(), { hostName: 'laptop' });
    await assertApproved(new FakeCluster({ 2: { name: 'n3' } }), { name: '3', hostName: 'n3' });
  });

  describe('is refused, and changes nothing, if', () => {
    const obstacles: Readonly<Record<string, readonly Conditions[]>> = {
      'n2 is down': [{ 2: { state: 'down', term: 9 } }],
      'n2 is drained': [{ 2: drained }],
      'n1 (id 2) is drained': [{ 2: { ...drained, name: 'n1' } }],
      'n2 is out of service (starting)': [{ 2: { notReady: 'starting' } }],
      'n2 has a disk that does not respond': [{ 2: { findings: ['disk-stalled'] } }],
      'n2 is low on disk space': [
        { 2: { disk: 'low', refusesStores: true } },
        { 2: { disk: 'low', refusesStores: true, term: 4, leader: 'n2' } },
      ],
      'n2 is low on memory': [{ 2: lowMemory }, { 2: { findings: ['no-memory'] } }],
      'n2 is lagging': [
        { 2: { appliedIndex: 8 } },
        { 2: { term: 4 } },
        { 2: { leader: null } },
        { 3: { commitIndex: 10 } },
      ],
      'n1 and n2 cannot reach each other': [{ 1: { cutFrom: [2] }, 2: { cutFrom: [1] } }],
      'n3 must wait for a membership change': [
        { 2: { isChangingMembers: true } },
        { 2: { voterIds: [1, 2] } },
        { 3: { voterIds: [1, 2, 4] } },
      ],
    };
    for (const [obstacle, causes] of Object.entries(obstacles)) {
      it(obstacle, async () => {
        for (const conditions of causes) {
          const cluster = new FakeCluster(conditions);
          const { result, text } = await drain(cluster);
          assert.ok(text.endsWith(obstacle), text);
          assert.deepEqual([result, cluster.changes], [undefined, []]);
        }
      });
    }
  });

  it('needs more than half of the voters to stay, connected to each other', async () => {
    await assertRefused(new FakeCluster({ 4: down }, 4), {}, /only 2 of 4/);
    const cut = { cutFrom: [1] };
    const cluster = new FakeCluster({ 1: { cutFrom: [2, 4] }, 2: cut, 4: cut, 6: { role: 'learner' } }, 6);
    assert.equal((await assertApproved(cluster)).othersUp, 3);
  });

  it('notices a hung disk in an idle cluster, or warns that its token cannot', async () => {
    for (const options of [{}, { isDryRun }]) {
      const cluster = new FakeCluster();
      cluster.onRequest = ({ type }) => type === 'txn' && cluster.set(1, { appliedIndex: 10, commitIndex: 10 });
      await assertRefused(cluster, options, /n2 is lagging$/);
    }
    await assertApproved(clusterThatFails('txn', 'FORBIDDEN'), { isDryRun }, /^warning: this token may not write/);
    await assertApproved(clusterThatFails('txn', 'NO_QUORUM'));
  });

  it('counts voters that stay a little behind a busy leader', async () => {
    const cluster = new FakeCluster({ 3: { commitIndex: 10 } });
    cluster.onRequest = (_request, nodeId) =>
      cluster.elapsedMs > 0 && cluster.set(nodeId, { appliedIndex: 10, commitIndex: 11 });
    await assertApproved(cluster, { isForced });
  });

  it('is not held up by the trouble of its own node, or by a broken link that only one side reports', async () => {
    await assertApproved(new FakeCluster({ 3: { term: 9, leader: null, isChangingMembers: true } }));
    await assertApproved(new FakeCluster({ 1: { cutFrom: [2] } }));
    await assertApproved(new FakeCluster({ 2: { cutFrom: [1] } }));
  });

  it('only warns of a shortage that it takes a restart to end', async () => {
    for (const [conditions, warning] of [
      [{ 2: lowMemory, 3: lowMemory }, /^warning: n2 is low on memory/],
      [{ 2: lowMemory, 3: down }, /^warning: n2 is low on memory/],
      [{ 1: { refusesStores: true }, 2: { disk: 'low' } }, /^warning: writes already fail/],
    ] as const)
      await assertApproved(new FakeCluster(conditions), {}, warning);
  });

  it('warns of voters that it could not check, and does not count them with --wait', async () => {
    await assertApproved(clusterThatFails('overview', 'FORBIDDEN'), {}, /cannot ask n1.*n1 and n2 reach each other$/s);
    await assertRefused(clusterThatFails('overview', 'NOT_READY'), {}, /refused$/);
    for (const stranger of [{ isHidden: true }, { clusterId: 'other' }, { nodeId: 7 }]) {
      await assertApproved(new FakeCluster({ 2: stranger }), {}, /^warning: cannot ask n2/);
      await assertRefused(new FakeCluster({ 2: stranger }), { waits }, /n2 does not respond/);
    }
  });

  it('warns if it cannot mark its node, but fails with --wait or without the right', async () => {
    for (const options of [{}, { isForced }]) {
      const result = await assertApproved(clusterThatFails('drain', 'NOT_READY'), options, /^warning: \/readyz/);
      assert.equal(result.isMarked, false);
    }
    await assertRefused(clusterThatFails('drain', 'NOT_READY'), { waits }, /n3 may still be drained/);
    await assertRefused(clusterThatFails('drain', 'FORBIDDEN'), {}, /^refused$/);
    const forgetful = new FakeCluster();
    forgetful.onRequest = () => forgetful.set(3, { findings: [] });
    await assertRefused(forgetful, { waits }, /n3 has not confirmed that it is drained$/);
  });

  describe('of the leader', () => {
    const name = 'n1';

    it('hands over to a voter that stays, and prefers one that is fast and has disk space', async () => {
      const full = { refusesStores: true };
      for (const [conditions, options] of [
        [{ 2: { findings: ['node-slow'] } }, {}],
        [{ 1: full, 2: { disk: 'low' }, 3: full }, {}],
        [{ 2: down, 3: { findings: ['node-slow'] } }, { isForced }],
      ] as const) {
        const cluster = new FakeCluster(conditions);
        const { result } = await drain(cluster, { name, ...options });
        assert.deepEqual([result?.leader, cluster.leader, cluster.drainedIds], ['n3', 'n3', [1]]);
      }
    });

    it('is refused if the node still leads, unless it is forced', async () => {
      await assertRefused(clusterThatFails('step-down', 'NO_QUORUM'), { name }, /^refused$/);
      await assertApproved(clusterThatFails('step-down', 'NO_QUORUM'), { name, isForced }, /may still be the leader/);
    });

    it('succeeds if a failed transfer has elected a third node', async () => {
      const cluster = new FakeCluster();
      cluster.onRequest = ({ type }) => {
        if (type === 'step-down') cluster.leader = 'n3';
        return type === 'step-down' && 'NO_QUORUM';
      };
      assert.equal((await assertApproved(cluster, { name })).leader, 'n3');
    });

    it('names the current leader, even if its own node is behind', async () => {
      for (const behind of [{ term: 4, leader: 'n3' }, { leader: null }, { leader: 'n1' }]) {
        const cluster = Object.assign(new FakeCluster({ 1: behind }), { leader: behind.leader === 'n1' ? 'n1' : 'n2' });
        assert.equal((await drain(cluster, { name })).result?.leader, 'n2');
      }
    });
  });

  describe('with --wait', () => {
    it('succeeds once the obstacle has gone, and reports it once', async () => {
      const cluster = new FakeCluster({ 2: down });
      cluster.onRequest = () => cluster.elapsedMs > 2_000 && cluster.set(2, { state: 'up', isHidden: false });
      await assertApproved(cluster, { waits }, /^waiting: .*n2 is down$/);
    });

    it('gives up at its timeout, or then drains with --force', async () => {
      await assertRefused(new FakeCluster({ 2: down }), { waits }, /^waiting: .*\nstopping n3/);
      const forced = await assertApproved(new FakeCluster({ 2: down }), { waits, isForced }, /^waiting: .*\nwarning: /);
      assert.match(`${forced.obstacle}`, /n2 is down$/);
    });

    it('waits only for what can pass', async () => {
      const unlisted = { role: '' };
      await assertRefused(new FakeCluster({ 1: unlisted, 2: unlisted, 3: unlisted }), { waits }, /^waiting/);
      await assertRefused(clusterThatFails('status', 'NOT_READY'), { waits }, /^waiting/);
      await assertRefused(new FakeCluster({ 2: { name: 'n3' } }), { waits }, /^waiting.*2 members/);
      await assertRefused(new FakeCluster({ 2: { name: 'n3' } }), {}, /^2 members/);
      await assertRefused(new FakeCluster({ 2: { role: 'learner' } }), { waits }, /^stopping.*1 of 2/);
    });

    it('stops a rollout at a node that could not start again', async () => {
      const cluster = () => new FakeCluster({ 3: { findings: ['reload-failed'] } });
      await assertRefused(cluster(), { waits }, /^n3 has reload-failed$/);
      await assertApproved(cluster(), { isDryRun }, /^warning: n3 has reload-failed$/);
      assert.ok((await drain(cluster(), { waits, isForced })).result);
    });
  });

  describe('that races with the drain of another node', () => {
    function racing(rivalId: number, at: Request['type'], conditions: Conditions = {}): FakeCluster {
      const cluster = new FakeCluster(conditions);
      cluster.onRequest = ({ type }) => type === at && cluster.set(rivalId, drained);
      return cluster;
    }

    it('backs off at whichever step it meets the other', async () => {
      for (const options of [{}, { waits }, { isDryRun }])
        await assertRefused(racing(2, 'txn'), options, /n2 is drained$/);
      for (const options of [{}, { waits }]) await assertRefused(racing(2, 'drain'), options, /n2 is drained$/);
      await assertRefused(racing(2, 'txn', { 3: down }), {}, /n2 is drained$/);
      await assertRefused(racing(3, 'step-down'), { name: 'n1' }, /n3 is drained$/);
    });

    it("lets the other go first with --wait, without moving its own node's clients", async () => {
      const cluster = new FakeCluster();
      cluster.onRequest = ({ type }) => {
        assert.notEqual(type, 'drain');
        return cluster.elapsedMs > 0 && cluster.set(2, drained);
      };
      await assertRefused(cluster, { waits }, /n2 is drained$/);
    });

    it('backs off before its node disconnects the Redis clients', async () => {
      const cluster = racing(3, 'drain');
      await assertRefused(cluster, { name: 'n2' }, /n3 is drained$/);
      assert.ok(cluster.elapsedMs < 5_000);
    });

    it('outwaits the other only if it has the lower peer ID, so that exactly one goes on', async () => {
      for (const [name, rivalId, isApproved] of [
        ['n2', 3, true],
        ['n3', 2, false],
      ] as const) {
        const cluster = new FakeCluster();
        cluster.onRequest = ({ type }) => {
          if (cluster.elapsedMs > 0) return cluster.set(rivalId, { findings: [] });
          return type === 'drain' && cluster.set(rivalId, drained);
        };
        assert.equal((await drain(cluster, { name })).result !== undefined, isApproved);
      }
    });

    it('leaves the mark of an earlier drain of its node, whose operator may be stopping it', async () => {
      const cluster = racing(2, 'drain', { 3: drained });
      assert.equal((await drain(cluster)).result, undefined);
      assert.deepEqual(cluster.drainedIds, [2, 3]);
    });
  });

  it('never takes a bug for a refusal that --force may override', async () => {
    for (const [failing, at, options] of [
      ['txn', 1, { waits }],
      ['drain', 1, {}],
      ['step-down', 1, {}],
      ['status', 2, {}],
    ] as const) {
      const cluster = new FakeCluster();
      cluster.onRequest = ({ type }, nodeId) => type === failing && nodeId === at && assert.fail('bug');
      assert.equal((await drain(cluster, { name: 'n1', isForced, ...options })).text, 'bug');
    }
  });
});
