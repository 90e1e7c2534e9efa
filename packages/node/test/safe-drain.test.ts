import assert from 'node:assert/strict';
import { type DrainRequest, SafeDrain } from '../src/procedures/index.ts';
import { type Condition, FakeCluster } from './fake-cluster.ts';

type Conditions = Record<number, Condition>;
const down = { state: 'down', isHidden: true };
const drained = { findings: ['node-drained'] };
const old = { isOldRelease: true };
const lowMemory = { memoryShare: 0.8 };

/** Drains n3 by default. `text` has the reports, followed by `ok` or the error. */
async function drain(cluster: FakeCluster, options: Partial<DrainRequest> = {}) {
  const lines: string[] = [];
  const request = { name: 'n3', forMs: 9, waits: false, timeoutMs: 500, report: (line: string) => lines.push(line) };
  const result = await new SafeDrain(cluster, { ...request, ...options })
    .run()
    .catch((error) => void lines.push(error.failure?.problem ?? error.message));
  assert.equal(cluster.connections, 0);
  return { result, text: [...lines, ...(result ? ['ok'] : [])].join('\n'), changes: cluster.changes.join(', ') };
}

describe('a drain', () => {
  const UP = 'would leave no quorum: only 1 of 3 voters would be up;';
  const ABLE = 'would leave no quorum: only 1 of 3 voters would be able to commit a write;';
  const CHANGE = 'must wait for a membership change';
  /** It takes no time unless the obstacle may pass by itself. */
  const obstacles: readonly [Conditions, problem: string, tookMs: number][] = [
    [{ 2: { state: 'down', term: 9 } }, `${UP} n2 is down`, 0],
    [{ 2: { ...drained, appliedIndex: 1 } }, `${UP} n2 is drained`, 0],
    [{ 2: { ...drained, ...old } }, `${UP} n2 is drained`, 0],
    [{ 2: { ...drained, name: 'n1' } }, `${UP} n1 (id 2) is drained`, 0],
    [{ 2: { notReady: 'starting' } }, `${UP} n2 is out of service (starting)`, 500],
    [{ 2: { findings: ['node-slow', 'disk-stalled'] } }, `${UP} n2 has a disk that does not respond`, 0],
    [{ 2: { disk: 'low', refusesStores: true } }, `${ABLE} n2 is low on disk space`, 0],
    [{ 1: old, 2: lowMemory }, `${ABLE} n2 is low on memory`, 0],
    [{ 2: { findings: ['no-memory'] } }, `${ABLE} n2 is low on memory`, 0],
    [{ 2: { appliedIndex: 8 } }, `${ABLE} n2 is lagging`, 1_200],
    [{ 2: { term: 4, leader: 'n2', refusesStores: true, disk: 'low' } }, `${ABLE} n2 is low on disk space`, 1_200],
    [{ 2: { term: 4 } }, `${ABLE} n2 is lagging`, 1_200],
    [{ 2: { leader: null } }, `${ABLE} n2 is lagging`, 1_200],
    [{ 1: { cutFrom: [2] }, 2: old }, `${ABLE} n1 and n2 cannot reach each other`, 2_700],
    [{ 1: old, 2: { cutFrom: [1] } }, `${ABLE} n1 and n2 cannot reach each other`, 2_700],
    [{ 2: { isChangingMembers: true } }, CHANGE, 500],
    [{ 2: { voterIds: [1, 2] } }, CHANGE, 500],
    [{ 3: { voterIds: [1, 2, 4] } }, CHANGE, 500],
  ];
  for (const [conditions, problem, tookMs] of obstacles) {
    it(`is refused given ${JSON.stringify(conditions)}`, async () => {
      const cluster = new FakeCluster(conditions);
      const { text, changes } = await drain(cluster);
      assert.deepEqual([text.split('\n').at(-1), changes, cluster.elapsedMs], [`stopping n3 ${problem}`, '', tookMs]);
    });
  }

  const byGossip = /^warning: cannot ask n2 at @2.*\nok$/;
  const approvals: readonly [Conditions, text: RegExp, tookMs?: number][] = [
    [{ 1: { cutFrom: [2] } }, /^ok$/],
    [{ 2: { cutFrom: [1] } }, /^ok$/],
    [{ 3: { term: 9, leader: null, isChangingMembers: true } }, /^ok$/],
    [{ 2: lowMemory, 3: lowMemory }, /^warning: n2 is low on memory.*\nok$/],
    [{ 2: lowMemory, 3: down }, /^warning: n2 is low on memory.*\nok$/],
    [{ 1: { refusesStores: true }, 2: { disk: 'low' } }, /^warning: writes already fail.*\nok$/],
    [{ 1: old, 2: { disk: 'low', findings: ['node-slow', 'no-space'] } }, /^warning: writes already fail/],
    [{ 1: old, 2: old }, /^(.*before 0.8.0\n){2}.*could not check that n1 and n2 reach each other\nok$/],
    [{ 2: { isHidden: true } }, byGossip, 5_400],
    [{ 2: { clusterId: 'other' } }, byGossip, 5_400],
    [{ 2: { nodeId: 7 } }, byGossip, 5_400],
    [{ 2: { ...old, toldBy: 'n7' } }, byGossip, 5_400],
    [{ 3: { findings: ['node-slow', 'reload-failed'] } }, /^warning: n3 has reload-failed\nok$/],
  ];
  for (const [conditions, expected, tookMs = 0] of approvals) {
    it(`is approved given ${JSON.stringify(conditions)}`, async () => {
      const cluster = new FakeCluster(conditions);
      const { result, text, changes } = await drain(cluster, { isDryRun: true, hostName: 'laptop' });
      assert.match(text, expected);
      assert.deepEqual(
        [result, changes, cluster.elapsedMs],
        [{ node: 'n3', othersUp: 2, voters: 3, leader: 'n1', isMarked: false }, 'txn', tookMs],
      );
    });
  }

  it('counts the largest connected group of voters, and needs more than half', async () => {
    const cut = { cutFrom: [1] };
    const cluster = new FakeCluster({ 1: { cutFrom: [2, 4] }, 2: cut, 4: cut, 6: { role: 'learner' } }, 6);
    assert.deepEqual([(await drain(cluster, { isDryRun: true })).result?.othersUp, cluster.elapsedMs], [3, 2_700]);
    assert.match((await drain(new FakeCluster({ 4: down }, 4))).text, /only 2 of 4/);
  });

  const [waits, isForced] = [true, true];
  const runs: readonly [string, Conditions, Partial<DrainRequest>, changes: string, text: RegExp, tookMs?: number][] = [
    ['probes the disks, and marks the node', {}, {}, 'txn, drain 3 9', /^ok$/],
    ['marks a node that is wrongly reported as down', { 3: { state: 'down' } }, {}, 'txn, drain 3 9', /^ok$/],
    ['marks a node that only its peers reach', { 3: { isHidden: true } }, {}, 'txn, drain 3 9', /^ok$/],
    ['lets the drains of lower peer IDs go first', {}, { waits, name: 'n2' }, 'txn, drain 2 9', /^ok$/, 500],
    ['marks no stopped node', { 3: down }, { waits }, 'txn', /^ok$/, 1_000],
    ['marks no stopped node by force', { 3: down }, { isForced }, '', /^ok$/],
    [
      'hands over to a voter that is not slow',
      { 2: { findings: ['node-slow'] } },
      { name: 'n1' },
      'txn, drain 1 9, step-down 3',
      /^ok$/,
    ],
    [
      'hands over to a voter with disk space',
      { 1: { refusesStores: true }, 2: { disk: 'low' }, 3: { refusesStores: true } },
      { name: 'n1' },
      'txn, drain 1 9, step-down 3',
      /ok$/,
    ],
    [
      'hands over by force to any voter that stays',
      { 2: down, 3: { findings: ['node-slow'] } },
      { name: 'n1', isForced },
      'drain 1 9, step-down 3',
      /^warning: stopping.*\nok$/,
    ],
    [
      'waits, and reports each obstacle once',
      { 2: down },
      { waits, timeoutMs: 1_000 },
      '',
      /^waiting: stopping.*\nstopping.*$/,
      1_000,
    ],
    ['uses force only after waiting', { 2: down }, { waits, isForced }, 'drain 3 9', /^waiting.*\nwarning.*\nok$/, 500],
    ['trusts no gossip while it waits', { 2: { isHidden: true } }, { waits }, '', /n2 does not respond at @2$/, 2_700],
    ['does not wait if no voter can be spared', { 2: { role: 'learner' } }, { waits }, '', /^stopping.*1 of 2/],
    [
      'waits for a node that knows no voters',
      { 1: { role: '' }, 2: { role: '' }, 3: { role: '' } },
      { waits },
      '',
      /^waiting/,
      500,
    ],
    ['waits while two running members have the name', { 2: { name: 'n3' } }, { waits }, '', /^waiting.*2 members/, 500],
    ['does not wait unasked', { 2: { name: 'n3' } }, {}, '', /^2 members/],
    [
      'stops a rollout at an unreadable file',
      { 3: { findings: ['reload-failed'] } },
      { waits },
      '',
      /^n3 has reload-failed$/,
    ],
    [
      'passes that file by force',
      { 3: { findings: ['reload-failed'] } },
      { waits, isForced },
      'txn, drain 3 9',
      /ok$/,
      1_000,
    ],
    ["warns on another member's host", {}, { hostName: 'n2' }, 'txn, drain 3 9', /do not stop n2\nok$/],
    [
      'does not warn on the host of a namesake',
      { 2: { name: 'n3' } },
      { name: '3', hostName: 'n3' },
      'txn, drain 3 9',
      /^ok$/,
    ],
  ];
  for (const [name, conditions, options, expectedChanges, expectedText, tookMs = 0] of runs) {
    it(name, async () => {
      const cluster = new FakeCluster(conditions);
      const { result, text, changes } = await drain(cluster, options);
      assert.match(text, expectedText);
      assert.deepEqual([changes, cluster.elapsedMs], [expectedChanges, tookMs]);
      if (result !== undefined)
        assert.deepEqual(
          [result.isMarked, result.leader, result.obstacle],
          [changes.includes('drain'), cluster.leader, /warning: (stopping.*)/.exec(text)?.[1]],
        );
    });
  }

  const failures = [
    ['txn', 'NO_QUORUM', {}, 'txn, drain 3 9', /^ok$/],
    ['drain', 'NOT_READY', {}, 'txn, drain 3 9', /^warning: \/readyz.*\nok$/],
    ['drain', 'NOT_READY', { isForced }, 'drain 3 9', /^warning: \/readyz.*\nok$/],
    ['drain', 'NOT_READY', { waits }, 'txn, drain 3 9, drain 3 0', /^warning: n3 may still be drained.*\nrefused$/],
    ['txn', 'FORBIDDEN', {}, 'txn, drain 3 9', /^ok$/],
    ['txn', 'NO_QUORUM', { isDryRun: true }, 'txn', /^ok$/],
    ['txn', 'FORBIDDEN', { isDryRun: true }, 'txn', /^warning: this token may not write.*\nok$/],
    ['drain', 'FORBIDDEN', {}, 'txn, drain 3 9', /^refused$/],
    ['step-down', 'NO_QUORUM', { name: 'n1' }, 'txn, drain 1 9, step-down 2, drain 1 0', /^refused$/],
    ['step-down', 'NO_QUORUM', { name: 'n1', isForced }, 'drain 1 9, step-down 2', /may still be the leader.*\nok$/],
    ['status', 'NOT_READY', { waits }, '', /^waiting: .*refused\nrefused$/],
    ['overview', 'FORBIDDEN', {}, 'txn, drain 3 9', /cannot ask n1.*ok$/s],
    ['overview', 'NOT_SUPPORTED', {}, 'txn, drain 3 9', /cannot ask n1.*ok$/s],
    ['overview', 'NOT_READY', {}, '', /^refused$/],
  ] as const;
  for (const [failing, code, options, expectedChanges, expectedText] of failures) {
    it(`with ${JSON.stringify(options)} sends [${expectedChanges}] if ${failing} fails with ${code}`, async () => {
      const cluster = new FakeCluster();
      cluster.onRequest = ({ type }) => type === failing && code;
      const { result, text, changes } = await drain(cluster, options);
      assert.match(text, expectedText);
      assert.equal(changes, expectedChanges);
      if (result !== undefined)
        assert.deepEqual([result.isMarked, cluster.elapsedMs], [failing !== 'drain' && changes !== 'txn', 0]);
    });
  }

  it('asks a silent voter only once in each survey, and needs no mark on a node that is reported as down', async () => {
    const cluster = new FakeCluster({ 3: { state: 'down' }, 4: { appliedIndex: 1 } }, 7);
    let asked = 0;
    cluster.onRequest = ({ type }, nodeId) =>
      (type === 'drain' || (type === 'status' && nodeId === 2 && ++asked > 0)) && 'NOT_READY';
    assert.deepEqual([(await drain(cluster, { waits })).result?.isMarked, asked], [false, 2]);
  });

  it('names the leader of the latest term, or the one that a transfer has confirmed', async () => {
    for (const behind of [{ term: 4, leader: 'n3' }, { leader: null }]) {
      const cluster = Object.assign(new FakeCluster({ 1: behind }), { leader: 'n2' });
      assert.equal((await drain(cluster, { name: 'n1' })).result?.leader, 'n2');
    }
    assert.equal((await drain(new FakeCluster({ 1: { leader: 'n1' } }), { name: 'n1' })).result?.leader, 'n2');
  });

  it('reports null for no leader, and names no successor if none can stay', async () => {
    assert.equal(
      (await drain(new FakeCluster({ 1: { leader: null } }, 1), { name: 'n1', isForced })).result?.leader,
      null,
    );
    const cluster = new FakeCluster({}, 1);
    cluster.onRequest = (request) => request.type === 'step-down' && request.to !== null && 'VALIDATION';
    assert.doesNotMatch((await drain(cluster, { name: 'n1', isForced })).text, /still be the leader/);
  });

  it('counts a voter that has reached the highest commit index of the first round', async () => {
    const cluster = new FakeCluster({ 3: { commitIndex: 10 } });
    assert.match((await drain(cluster)).text, /n1 is lagging; n2 is lagging$/);
    cluster.elapsedMs = 0;
    cluster.onRequest = (_request, nodeId) =>
      cluster.elapsedMs > 0 && cluster.set(nodeId, { appliedIndex: 10, commitIndex: 11 });
    assert.equal((await drain(cluster, { isForced })).text, 'ok');
  });

  it('never takes a bug for a refusal', async () => {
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

  const races: readonly [
    string,
    Conditions,
    Partial<DrainRequest>,
    at: string,
    rival: number,
    changes: string,
    tookMs: number,
  ][] = [
    ['yields at once to the drain of a lower peer ID', {}, {}, 'drain', 2, 'txn, drain 3 9, drain 3 0', 0],
    [
      'gives the drain of a higher peer ID time to yield',
      {},
      { name: 'n2' },
      'drain',
      3,
      'txn, drain 2 9, drain 2 0',
      3_000,
    ],
    ['leaves the mark of an earlier drain', { 3: drained }, {}, 'drain', 2, 'txn, drain 3 9', 0],
    ['removes its mark once', {}, { waits, timeoutMs: 1_500 }, 'drain', 2, 'txn, drain 3 9, drain 3 0', 1_500],
    ['looks again after the probe of a dry run', {}, { isDryRun: true }, 'txn', 2, 'txn', 0],
    ['looks again after the probe if it marks nothing', { 3: down }, {}, 'txn', 2, 'txn', 0],
    ['looks again before it marks', {}, { waits }, 'txn', 2, 'txn', 1_000],
    [
      'looks again after it has handed over',
      {},
      { name: 'n1' },
      'step-down',
      3,
      'txn, drain 1 9, step-down 2, drain 1 0',
      0,
    ],
  ];
  for (const [name, conditions, options, at, rival, expected, tookMs] of races) {
    it(name, async () => {
      const cluster = new FakeCluster(conditions);
      cluster.onRequest = ({ type }) => type === at && cluster.set(rival, drained);
      const { result, changes } = await drain(cluster, options);
      assert.deepEqual([result, changes, cluster.elapsedMs], [undefined, expected, tookMs]);
    });
  }

  it('goes on once a rival has yielded, and a failed transfer has elected a third node', async () => {
    const cluster = new FakeCluster();
    cluster.onRequest = ({ type }) => {
      if (cluster.changes.length > 1) cluster.set(3, cluster.elapsedMs === 0 ? drained : { findings: [] });
      if (type === 'step-down') cluster.leader = 'n3';
      return type === 'step-down' && 'NO_QUORUM';
    };
    assert.deepEqual([(await drain(cluster, { name: 'n1' })).result?.leader, cluster.elapsedMs], ['n3', 500]);
  });

  it('requires a node that is up to confirm its mark, if it waits', async () => {
    for (const [state, options, expected] of [
      ['up', { waits }, 'n3 has not confirmed that it is drained'],
      ['up', {}, 'ok'],
      ['down', { waits }, 'ok'],
    ] as const) {
      const cluster = new FakeCluster();
      cluster.onRequest = () => cluster.set(3, { state, findings: [] });
      assert.equal((await drain(cluster, options)).text, expected);
    }
  });
});
