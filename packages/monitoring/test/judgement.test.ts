import assert from 'node:assert/strict';
import { type JudgedCluster, type JudgedNode, judge } from '../src/index.ts';

const atMs = 1_000_000_000;

function node(name: string, more: Partial<JudgedNode> = {}): JudgedNode {
  return {
    name,
    address: `${name}:7400`,
    role: name === 'n1' ? 'leader' : 'follower',
    state: 'up',
    downSinceMs: null,
    disk: 'ok',
    fsyncP99Ms: 2,
    clockOffsetMs: 0,
    version: '0.2.0',
    startedAtMs: atMs - 9_000_000,
    waitsToVoteSinceMs: null,
    diskSlowSinceMs: null,
    fallsBehindSinceMs: null,
    drainedUntilMs: null,
    backup: null,
    backupEveryMs: null,
    ...more,
  };
}

const down = (forMs: number) => ({ state: 'down', downSinceMs: atMs - forMs }) as const;
const backup = { timeMs: atMs - 60_000, runningMs: null, problem: null, warning: null };

/** Three nodes; `more` is how each differs from one that is well. */
function clusterOf(more: readonly Partial<JudgedNode>[], leader: string | null = 'n1'): JudgedCluster {
  const names = ['n1', 'n2', 'n3', ...more.slice(3).map((_, i) => `n${i + 4}`)];
  return { atMs, leader, nodes: names.map((name, i) => node(name, more[i])) };
}

function codesOf(...more: readonly Partial<JudgedNode>[]): string[] {
  return judge(clusterOf(more)).findings.map(({ code }) => code);
}

describe('may one sleep?', () => {
  it('yes, when all is well; the title says how many nodes may fail', () => {
    assert.deepEqual(judge(clusterOf([])), { level: 'good', title: 'All is well: any node may fail', findings: [] });
    assert.match(judge(clusterOf([{}, {}, {}, {}, {}])).title, /any 2 nodes/);
    assert.match(judge({ atMs, leader: 'n1', nodes: [node('n1')] }).title, /single node/);
  });

  it('a node is down: which, where, for how long, and that no other may be lost', () => {
    const { level, title, findings } = judge(clusterOf([{}, {}, down(41_000)]));
    assert.equal(level, 'warning');
    assert.equal(title, 'Works, but may not lose another node');
    assert.deepEqual(
      findings.map(({ code, text }) => [code, text]),
      [
        ['no-spare', '2 of 3 voters are up, and all of them are needed.'],
        ['node-down', 'n3 (n3:7400) has been down for 41 s: start it there.'],
      ],
    );
    assert.match(judge(clusterOf([{}, {}, {}, {}, down(7_200_000)])).title, /a node is down/);
  });

  it('a node that is drained, until it is stopped or its time is over', () => {
    const drained = { drainedUntilMs: atMs + 540_000 };
    const [finding] = judge(clusterOf([{}, drained])).findings;
    assert.match(finding?.text ?? '', /^n2 is drained for another 9 min/);
    assert.equal(finding?.command, 'holdfast drain n2:7400 --for 0');
    assert.deepEqual(codesOf({}, { ...drained, ...down(9_000) }), ['no-spare', 'node-down']);
    assert.deepEqual(codesOf({}, { drainedUntilMs: atMs }), []);
  });

  it('a link that broke for a moment is no news', () => {
    assert.deepEqual(codesOf({}, down(1_000)), []);
  });

  it('no majority is told before all else, with who must be started', () => {
    const { level, findings } = judge(clusterOf([{}, down(9_000), down(1_000)], null));
    assert.equal(level, 'bad');
    assert.equal(findings[0]?.code, 'no-majority');
    assert.match(findings[0]?.text ?? '', /1 of 3 voters .* 2 are needed: start n2 \(n2:7400\) and n3 \(n3:7400\)/);
  });

  it('an election is no lost majority', () => {
    assert.equal(judge(clusterOf([], null)).findings[0]?.code, 'no-leader');
  });

  it('one full disk is a warning; when a majority lacks room nothing can be stored', () => {
    assert.deepEqual(codesOf({}, { disk: 'full' }), ['disk-full']);
    const { level, findings } = judge(clusterOf([{ disk: 'low' }, { disk: 'full' }]));
    assert.equal(level, 'bad');
    assert.match(findings[0]?.text ?? '', /free some on n1 and n2/);
  });

  it('a learner that waits for somebody to say whether it stands in for the one of its name', () => {
    const { findings } = judge(clusterOf([{}, {}, down(90_000), { name: 'n3', address: 'new:7400', role: 'learner' }]));
    const finding = findings.find(({ code }) => code === 'learner-waits');
    assert.equal(finding?.command, 'holdfast replace n3:7400 new:7400');
    const learner = { role: 'learner', waitsToVoteSinceMs: atMs - 40_000 } as const;
    assert.deepEqual(codesOf({}, {}, {}, learner), ['learner-waits']);
    assert.deepEqual(codesOf({}, {}, {}, { ...learner, waitsToVoteSinceMs: atMs - 1_000 }), []);
  });

  it('backups that failed, hang, are damaged, or are late; the newest of all nodes counts', () => {
    assert.deepEqual(codesOf({ backup: { ...backup, problem: 'EACCES' } }), ['backup-failed']);
    assert.deepEqual(codesOf({ backup: { ...backup, runningMs: atMs - 400_000 } }), ['backup-stalled']);
    assert.deepEqual(codesOf({ backup: { ...backup, warning: 'damaged' } }), ['backup-damaged']);
    const old = { backup: { ...backup, timeMs: atMs - 8_000_000 }, backupEveryMs: 3_600_000 };
    assert.deepEqual(codesOf(old), ['backup-old']);
    assert.deepEqual(codesOf(old, { backup, backupEveryMs: 3_600_000 }), []);
    const none = { backup: { ...backup, timeMs: null }, backupEveryMs: 3_600_000 };
    assert.deepEqual(codesOf(none), ['backup-old']);
    assert.deepEqual(codesOf({ ...none, startedAtMs: atMs - 60_000 }), []);
  });

  it('a wrong clock is that of the node which differs, not of all others', () => {
    // As the node with the wrong clock sees it.
    const { findings } = judge(clusterOf([{}, { clockOffsetMs: 5_000 }, { clockOffsetMs: 5_010 }]));
    assert.deepEqual(
      findings.map(({ text }) => text),
      ['The clock of n1 is 5 s behind: set it by NTP.'],
    );
  });

  it('a slow disk, a node that cannot keep up, and versions that differ', () => {
    assert.deepEqual(codesOf({ fsyncP99Ms: 900, diskSlowSinceMs: atMs - 130_000 }), ['disk-slow']);
    assert.deepEqual(codesOf({ fsyncP99Ms: 900, diskSlowSinceMs: atMs - 9_000 }), []);
    assert.deepEqual(codesOf({ fallsBehindSinceMs: atMs - 180_000 }), ['node-behind']);
    assert.deepEqual(codesOf({ version: '0.1.0' }), ['versions-differ']);
  });

  it('a node that has no state yet sends people elsewhere', () => {
    const { level, title } = judge({ atMs, leader: null, nodes: [] });
    assert.deepEqual([level, title], ['bad', 'This node is starting']);
  });
});
