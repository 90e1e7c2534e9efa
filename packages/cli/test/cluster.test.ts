// Tier: short
import assert from 'node:assert/strict';
import { type CheckReport, RequestError } from '@holdfast/protocol';
import { FakeIo, metadata } from './fake-io.ts';

import { status } from './sample-status.ts';

describe('status', () => {
  it('prints exactly the documented fields as JSON', async () => {
    const io = new FakeIo();
    io.respond = () => ({ ...status, internal: 1, nodes: status.nodes.map((node) => ({ ...node, extra: true })) });
    const { verdict, ...told } = JSON.parse((await io.run('status --json')).stdout);
    assert.deepEqual([verdict.level, Object.keys(verdict)], ['bad', ['level', 'title', 'findings']]);
    assert.deepEqual(told, {
      ...status,
      nodes: status.nodes.map(({ backup, ...node }) => ({
        ...node,
        backup: backup && {
          time: '1970-01-01T00:00:02.000Z',
          running: false,
          progressTime: null,
          problem: null,
          warning: null,
        },
      })),
    });
  });

  it('prints a table and what may still fail on a terminal', async () => {
    const io = new FakeIo();
    io.tty = true;
    io.respond = () => status;
    const { stdout } = await io.run('status');
    assert.match(stdout, /cluster c1 {2}2 nodes {2}leader n1 {2}term 4 {2}commit 90/);
    assert.match(stdout, /1 of 2 voters up: no quorum/);
    assert.match(stdout, /^n2 +127\.0\.0\.1:7401 +follower +down +- /m);
  });

  it('reports why the last backup of a node failed', async () => {
    const io = new FakeIo();
    const backup = { timeMs: 2_000, runningMs: null, problem: 'mkdir failed with EACCES: /backups', warning: null };
    io.respond = () => ({ ...status, nodes: status.nodes.map((node) => ({ ...node, backup })) });
    const { stdout, stderr } = await io.run('status');
    assert.match(stdout, /^n1\t.*\tfailed$/m);
    assert.match(stderr, /The last backup on n1 failed: mkdir failed with EACCES/);
  });

  it('reports a stalled backup, and warnings about successful ones', async () => {
    const io = new FakeIo();
    const [first, second] = status.nodes;
    const stalled = { timeMs: 2_000, runningMs: io.nowMs() - 300_000, problem: null, warning: null };
    const warned = { timeMs: 2_000, runningMs: null, problem: null, warning: 'the backup is damaged: 0001.data' };
    io.respond = () => ({
      ...status,
      nodes: [
        { ...first, backup: stalled },
        { ...second, backup: warned },
      ],
    });
    const { stdout, stderr } = await io.run('status');
    assert.match(stdout, /^n1\t.*\tstalled$/m);
    assert.match(stderr, /The backup on n1 has made no progress for 5 min/);
    assert.match(stdout, /^n2\t.*\t1970-01-01T00:00:02\.000Z$/m);
    assert.match(stderr, /Backups on n2 need attention: the backup is damaged: 0001\.data/);
  });

  it('prints one tab-separated line for each node in a pipe', async () => {
    const io = new FakeIo();
    io.respond = () => status;
    const lines = (await io.run('status')).stdout.trimEnd().split('\n');
    assert.deepEqual(lines, [
      'n1\t127.0.0.1:7400\tleader\tup\t90\t0\t5\tlow\t0.1.0\tp1\t1970-01-01T00:00:02.000Z',
      'n2\t127.0.0.1:7401\tfollower\tdown\t\t\t\t\t\tp2',
    ]);
  });
});

describe('members and stats', () => {
  it('members prints the agreed list', async () => {
    const io = new FakeIo();
    const items = [{ nodeId: 1, name: 'n1', peerId: 'p1', address: 'a:1', role: 'voter' }];
    io.respond = () => ({ items });
    assert.deepEqual(JSON.parse((await io.run('members --json')).stdout), { items });
  });

  it('stats prints every shard, zeros too', async () => {
    const io = new FakeIo();
    const stats = {
      totalSessions: 3,
      totalSizeBytes: 30,
      conflictsTotal: 2,
      shardDistribution: { 0: 3, 1: 0 },
      backendStats: { backend: 'disk' },
    };
    io.respond = () => stats;
    assert.deepEqual(JSON.parse((await io.run('stats --json')).stdout), stats);
    const lines = new FakeIo();
    lines.respond = () => stats;
    assert.match((await lines.run('stats')).stdout, /^conflictsTotal\t2\nshardDistribution\.0\t3$/m);
    assert.match((await lines.run('stats')).stdout, /^shardDistribution\.1\t0$/m);
  });
});

describe('check', () => {
  const report = (other: string): CheckReport => ({
    appliedIndex: 8,
    equal: other === 'bb',
    nodes: [
      { name: 'n1', shardHashes: ['aa', 'bb'] },
      { name: 'n2', shardHashes: ['aa', other] },
    ],
  });

  it('exits with 0 when all nodes have the same data', async () => {
    const io = new FakeIo();
    io.respond = () => report('bb');
    const { exitCode, stdout } = await io.run('check --json');
    assert.equal(exitCode, 0);
    assert.deepEqual(JSON.parse(stdout), report('bb'));
  });

  it('exits with 9 when they differ, and names the shards', async () => {
    const io = new FakeIo();
    io.respond = () => report('xx');
    const { exitCode, stdout } = await io.run('check');
    assert.equal(exitCode, 9);
    assert.match(stdout, /^n2\t2\tdiffers in 1$/m);
  });
});

describe('step-down, promote, remove and replace', () => {
  const items = [
    { nodeId: 1, name: 'n1', peerId: 'p1', address: 'a:1', role: 'voter' },
    { nodeId: 3, name: 'n3', peerId: 'p3', address: 'a:3', role: 'voter' },
    { nodeId: 4, name: 'n3', peerId: 'p4', address: 'a:4', role: 'learner' },
  ];
  const requested = () => {
    const io = new FakeIo();
    io.respond = ({ type }) => (type === 'step-down' ? { leader: 'n2' } : { items });
    return io;
  };

  it('accept a name or an ID, and send the matching request', async () => {
    for (const [line, request, said] of [
      ['step-down', { type: 'step-down', to: null }, 'n2 is the leader'],
      ['step-down --to n1', { type: 'step-down', to: 1 }, 'n2 is the leader'],
      ['promote 4', { type: 'promote-member', nodeId: 4 }, 'n3 (id 4) is a voter; 2 voters'],
      ['remove n1', { type: 'remove-member', nodeId: 1 }, 'removed n1 (id 1); 2 voters'],
      ['remove 4', { type: 'remove-member', nodeId: 4 }, 'removed n3 (id 4); 2 voters'],
      [
        'replace 3 4',
        { type: 'replace-member', oldId: 3, newId: 4 },
        'n3 (id 4) replaced n3 (id 3) as a voter; 2 voters',
      ],
    ] as const) {
      const io = requested();
      assert.equal((await io.run(line)).stdout, `${said}\n`);
      assert.deepEqual(io.requests.at(-1)?.request, request);
    }
  });

  it('print what was done as JSON', async () => {
    assert.deepEqual(JSON.parse((await requested().run('step-down --json')).stdout), { leader: 'n2' });
    const removed = { nodeId: 1, name: 'n1' };
    assert.deepEqual(JSON.parse((await requested().run('remove n1 --json')).stdout), { removed, items });
  });

  for (const [why, line, message] of [
    ['an unknown name', 'remove n9', /no member is named n9/],
    ['a name of two', 'remove n3', /2 members are named n3: ids 3 and 4/],
    ['twice the same node', 'replace 3 3', /cannot replace itself/],
  ] as const) {
    it(`are refused with ${why}, and change nothing`, async () => {
      const io = requested();
      const { exitCode, stderr } = await io.run(line);
      assert.equal(exitCode, 2);
      assert.match(stderr, message);
      assert.ok(io.requests.every(({ request }) => request.type === 'members'));
    });
  }
});

describe('cluster commands with failed nodes, slow clocks and unknown names', () => {
  it('status --check fails and names the nodes if two of three are down', async () => {
    const io = new FakeIo();
    io.respond = ({ type }) => {
      if (type === 'status') return status;
      throw new RequestError({ code: 'NO_QUORUM', problem: 'no leader' });
    };
    const { exitCode, stdout, stderr } = await io.run('status --check');
    assert.equal(exitCode, 6);
    assert.match(stdout, /^n2\t127.0.0.1:7401\tfollower\tdown/m);
    assert.match(stderr, /^error: no leader$/m);
    // Without the flag it only tells.
    assert.equal((await io.run('status')).exitCode, 0);
  });

  for (const [disk, exitCode, errors] of [
    ['ok', 0, /^(?!.*error)/s],
    ['full', 6, /^error: Too few voters have disk space/m],
  ] as const) {
    it(`status --check exits with ${exitCode} if a majority serves reads, and its disk is ${disk}`, async () => {
      const io = new FakeIo();
      io.respond = (request) => {
        if (request.type === 'status') return { ...status, nodes: [{ ...status.nodes[0], disk }] };
        throw new RequestError({ code: 'NOT_FOUND', id: 'any' });
      };
      assert.equal((await io.run('status --check')).exitCode, exitCode);
      assert.match(io.errors, errors);
      assert.equal((await io.run('status')).exitCode, 0);
    });
  }

  it("use the cluster's time for expiry if the local clock is an hour slow", async () => {
    const io = new FakeIo();
    io.tty = true;
    io.clockDifferenceMs = 3_600_000;
    io.respond = ({ type }) => {
      if (type === 'status') return status;
      return { items: [{ id: 's1', data: null, metadata: { ...metadata, expiresAt: 3_903_000 } }], cursor: null };
    };
    const { stdout } = await io.run('list --expiring-in 10m --idle-for 1m');
    const list = io.requests.map(({ request }) => request).find(({ type }) => type === 'list');
    assert.deepEqual(list?.type === 'list' && list.filter, { accessedBefore: 3_543_000, expiresBefore: 4_203_000 });
    assert.match(stdout, /\(in 5m\)/);
  });

  it('list the members when given an unknown name', async () => {
    for (const command of ['drain', 'remove']) {
      const io = new FakeIo();
      io.respond = ({ type }) =>
        type === 'status'
          ? status
          : {
              items: [
                { nodeId: 1, name: 'n1' },
                { nodeId: 2, name: 'n2' },
              ],
            };
      assert.match((await io.run(`${command} n4`)).stderr, /no member is named n4\n {2}hint: the members are n1, n2\n/);
    }
  });
});
