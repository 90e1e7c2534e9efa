// Tier: short
import assert from 'node:assert/strict';
import { type Health, type JudgedCluster, judge } from '@holdfast/monitoring';
import { overviewOf } from '../../http/test/dashboard/documents.ts';
import { backup, clusterOf, down, node } from '../../monitoring/test/clusters.ts';
import { FakeIo } from './fake-io.ts';

function ioFor(cluster: JudgedCluster): FakeIo {
  const io = new FakeIo();
  io.respond = () => ({ clusterId: 'c1', term: 1, commitIndex: 1, leader: cluster.leader, nodes: cluster.nodes });
  io.overview = () => overviewOf(judge(cluster));
  return io;
}

describe('status', () => {
  it('counts a stuck voter by its ID, although a learner has the same name', async () => {
    const info = { snapshotProblem: 'no space' };
    const marginWith = async (voter: object, learner: object) => {
      const cluster = clusterOf([
        { nodeId: 1 },
        { nodeId: 2 },
        { nodeId: 3, ...voter },
        { nodeId: 4, name: 'n3', role: 'learner', ...learner },
      ]);
      const io = Object.assign(ioFor(cluster), { tty: true });
      const [sample = assert.fail()] = overviewOf().nodes;
      io.overview = () =>
        overviewOf({ ...judge(cluster), nodes: cluster.nodes.map((each) => ({ ...sample, ...each })) });
      return (await io.run('status')).stdout;
    };
    assert.match(await marginWith({ info }, {}), /3 of 3 voters up, but 1 cannot catch up/);
    assert.match(await marginWith({}, { info }), /3 of 3 voters up: tolerates 1 failure/);
  });
});

describe('doctor', () => {
  it('exits by severity; notices fail only with --strict', async () => {
    const cases = [
      [clusterOf([{ backup }]), 0, 0],
      [clusterOf([{ backup, info: { ...node('n1').info, unsupportedCommands: ['XADD'] } }]), 0, 0],
      [clusterOf([]), 0, 10],
      [clusterOf([{}, down(9_000)]), 10, 10],
      [clusterOf([{}, down(9_000), down(9_000)], null), 6, 6],
    ] as const;
    for (const [cluster, plain, strict] of cases) {
      const { exitCode, stdout } = await ioFor(cluster).run('doctor --json');
      assert.deepEqual(
        [exitCode, JSON.parse(stdout)],
        [plain, { clusterId: 'c1', ...judge(cluster), suggestions: [] }],
      );
      assert.equal((await ioFor(cluster).run('doctor --strict')).exitCode, strict);
    }
  });

  it('prints each check with its advice, and escapes control characters', async () => {
    const cluster = clusterOf([{ backup: { ...backup, problem: '\x1b[2J' } }, { clockOffsetMs: 5_000 }]);
    const { stdout } = await ioFor(cluster).run('doctor');
    assert.match(stdout, /^ok +quorum +3 of 3 voters up: tolerates 1 failure$/m);
    assert.match(stdout, /^WARNING +clocks .*\n +The clock on n2 is 5 s ahead.*\n +timedatectl set-ntp true$/m);
    assert.match(stdout, /failed: \\u001b\[2J/);
  });

  it("compares the cluster's wall clock time with this machine's", async () => {
    const io = ioFor(clusterOf([]));
    io.clockDifferenceMs = 7_200_000;
    const { exitCode, stdout } = await io.run('doctor');
    assert.equal(exitCode, 10);
    assert.match(stdout, /^WARNING +clocks .*\n +The cluster's time is 2 h ahead, compared with this machine/m);
    io.wallOffsetMs = -7_200_000;
    assert.equal((await io.run('doctor')).exitCode, 0);
  });

  it('does not call a cluster healthy on its status alone', async () => {
    const io = ioFor(clusterOf([]));
    io.overview = undefined;
    const { exitCode, stdout } = await io.run('doctor');
    assert.deepEqual([exitCode, /^(Healthy|A quorum is available)/m.exec(stdout)?.[0]], [0, 'A quorum is available']);
  });

  it('runs the rules itself without an overview', async () => {
    const io = ioFor(clusterOf([{ info: null }, down(9_000), down(9_000)], null));
    io.overview = undefined;
    const { exitCode, stdout } = await io.run('doctor --json');
    const { verdict, checks }: Health = JSON.parse(stdout);
    assert.deepEqual([exitCode, verdict.findings[0]?.command], [6, 'holdfast recover --data DIR --dry-run']);
    assert.equal(checks.find(({ name }) => name === 'certificates')?.level, 'unknown');
  });
});
