// Tier: short
import assert from 'node:assert/strict';
import { type JudgedCluster, judge } from '../src/index.ts';
import { atMs, backup, clusterOf, codesOf, down, node } from './clusters.ts';

const verdictOf = (cluster: JudgedCluster) => judge(cluster).verdict;

describe('the health verdict', () => {
  it('states the fault tolerance of a healthy cluster', () => {
    assert.deepEqual(verdictOf(clusterOf([])), {
      level: 'good',
      title: 'Healthy: tolerates 1 node failure',
      findings: [],
    });
    assert.match(verdictOf(clusterOf([{}, {}, {}, {}, {}])).title, /2 node failures/);
    assert.match(verdictOf({ atMs, sessionBytes: 0, leader: 'n1', nodes: [node('n1')] }).title, /single node/);
  });

  it('names a node that is down, with its address and downtime, and warns that no other may fail', () => {
    const { level, title, findings } = verdictOf(clusterOf([{}, {}, down(41_000)]));
    assert.equal(level, 'warning');
    assert.equal(title, 'Available, but one more failure loses the quorum');
    assert.deepEqual(
      findings.map(({ code, text }) => [code, text]),
      [
        ['no-spare', '2 of 3 voters are up, the minimum for a quorum. Restart or replace n3.'],
        [
          'node-down',
          'n3 (n3:7400) has been down for 41 s. Restart it with its usual options, or check the network. If it is permanently gone, run "holdfast remove n3:7400".',
        ],
      ],
    );
    assert.match(verdictOf(clusterOf([{}, {}, {}, {}, down(7_200_000)])).title, /a node is down/);
  });

  it('reports a drained node until it stops or the drain expires', () => {
    const drained = { drainedUntilMs: atMs + 540_000 };
    const [finding] = verdictOf(clusterOf([{}, drained])).findings;
    assert.match(finding?.text ?? '', /^n2 is drained for another 9 min/);
    assert.equal(finding?.command, 'holdfast drain n2:7400 --for 0');
    assert.deepEqual(codesOf({}, { ...drained, ...down(9_000) }), ['no-spare', 'node-down']);
    assert.deepEqual(codesOf({}, { drainedUntilMs: atMs }), []);
  });

  it('a brief disconnection causes no finding', () => {
    assert.deepEqual(codesOf({}, down(1_000)), []);
    assert.equal(verdictOf(clusterOf([{}, down(1_000)])).title, 'Available, and reconnecting to n2');
  });

  it('reports a lost quorum first, with the nodes to start', () => {
    const { level, findings } = verdictOf(clusterOf([{}, down(9_000), down(1_000)], null));
    assert.equal(level, 'bad');
    assert.equal(findings[0]?.code, 'no-majority');
    assert.match(findings[0]?.text ?? '', /1 of 3 voters .* needs 2. Bring back n2 \(n2:7400\) and n3 \(n3:7400\)/);
  });

  it('does not mistake an election for a lost quorum', () => {
    assert.equal(verdictOf(clusterOf([], null)).findings[0]?.code, 'no-leader');
  });

  it('one full disk is a warning; when a majority lacks space nothing can be stored', () => {
    assert.deepEqual(codesOf({}, { disk: 'full' }), ['disk-full']);
    const { level, findings } = verdictOf(clusterOf([{ disk: 'low' }, { disk: 'full' }]));
    assert.equal(level, 'bad');
    assert.match(findings[0]?.text ?? '', /Free space on n1 and n2/);
  });

  it('reports a learner that waits for a decision on replacing the member of the same name', () => {
    const { findings } = verdictOf(
      clusterOf([{}, {}, down(90_000), { name: 'n3', address: 'new:7400', role: 'learner' }]),
    );
    const finding = findings.find(({ code }) => code === 'learner-waits');
    assert.equal(finding?.command, 'holdfast replace n3:7400 new:7400');
    const learner = { role: 'learner', waitsToVoteSinceMs: atMs - 40_000 } as const;
    assert.deepEqual(codesOf({}, {}, {}, learner), ['learner-waits']);
    assert.deepEqual(codesOf({}, {}, {}, { ...learner, waitsToVoteSinceMs: atMs - 1_000 }), []);
  });

  it('suggests IDs if a lost member and its successor share an address', () => {
    const successor = { nodeId: 4, name: 'n3', address: 'n3:7400', role: 'learner' } as const;
    const { findings } = verdictOf(clusterOf([{}, {}, { ...down(90_000), nodeId: 3 }, successor]));
    assert.equal(findings.find(({ code }) => code === 'learner-waits')?.command, 'holdfast replace 3 4');
    assert.match(findings.find(({ code }) => code === 'node-down')?.text ?? '', /"holdfast remove 3"/);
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

  it('ignores the time of a backup by a clock that has since been set back', () => {
    const takenAt = (timeMs: number) => ({ backup: { ...backup, timeMs }, backupEveryMs: 3_600_000 });
    assert.deepEqual(codesOf(takenAt(atMs - 8_000_000), takenAt(atMs + 86_400_000)), ['backup-old']);
    assert.deepEqual(codesOf(takenAt(atMs - 8_000_000), takenAt(atMs + 5_000)), []);
  });

  it('blames the one clock that differs, not all the others', () => {
    // As the node with the wrong clock sees it.
    const { findings } = verdictOf(clusterOf([{}, { clockOffsetMs: 5_000 }, { clockOffsetMs: 5_010 }]));
    assert.deepEqual(
      findings.map(({ text }) => text),
      [
        'The clock on n1 is 5 s behind. Enable NTP while the cluster runs, and keep it running for 15 s after the clock is set.',
      ],
    );
  });

  it("clocks that agree with each other, but not with the cluster's time", () => {
    const nodes = [7_200_000, 7_200_010, 7_205_010].map((clockErrorMs) => ({ info: { clockErrorMs } }));
    const { findings } = verdictOf(clusterOf(nodes));
    assert.deepEqual(
      findings.map(({ text }) => text.split(/[,.]/)[0]),
      ["The cluster's time is 2 h behind", 'The clock on n3 is 5 s ahead'],
    );
  });

  it('clocks of which no majority agrees', () => {
    const [slow, right] = [0, 300_000].map((clockErrorMs) => ({ info: { clockErrorMs } }));
    const textOf = (third: object | undefined) =>
      verdictOf(clusterOf([{ ...slow }, { ...right }, { ...third }])).findings.find(
        ({ code }) => code === 'clocks-disagree',
      )?.text;
    assert.match(String(textOf(down(9_000))), /5 min apart.*before you stop all nodes.*while the cluster runs/);
    assert.equal(textOf(right), undefined);
  });

  it('repeats that a start has ended sessions, and stays healthy', () => {
    const info = { startDowntimeMs: 7_200_400, startEndedSessions: 100, startRevision: 104 };
    const { verdict, checks } = judge(clusterOf([{ info }]));
    assert.equal(verdict.level, 'good');
    assert.match(JSON.stringify(checks), /revision 104, counted 2 h as downtime, which ended 100 of its sessions/);
  });

  it('reports a slow disk, a lagging node and differing versions', () => {
    assert.deepEqual(codesOf({ fsyncP99Ms: 900, diskSlowSinceMs: atMs - 130_000 }), ['disk-slow']);
    assert.deepEqual(codesOf({ fsyncP99Ms: 900, diskSlowSinceMs: atMs - 9_000 }), []);
    assert.deepEqual(codesOf({ fallsBehindSinceMs: atMs - 180_000 }), ['node-behind']);
    assert.deepEqual(codesOf({ version: '0.1.0' }), ['versions-differ']);
  });

  it('refers to other nodes while this one has no state', () => {
    const { level, title } = verdictOf({ atMs, sessionBytes: 0, leader: null, nodes: [] });
    assert.deepEqual([level, title], ['bad', 'This node is starting']);
  });
});
