/** Backups that a node takes by itself, without a cluster. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { NodeStatus } from '@holdfast/protocol';
import { isBackupDue } from '../src/backup-duty.ts';
import { lockBackup, openBackup } from '../src/backup-files.ts';
import { BackupSchedule } from '../src/backup-schedule.ts';
import { BackupSeries } from '../src/backup-series.ts';
import type { BackupClient } from '../src/ports.ts';
import { FakeCluster, leader } from './fake-cluster.ts';

const HOUR_MS = 3_600_000;

function taker(number: number, more: Partial<NodeStatus> = {}): NodeStatus {
  const backup = { timeMs: null, runningMs: null, problem: null, warning: null };
  return { ...leader, name: `n${number}`, peerId: `p${number}`, role: 'follower', backup, ...more };
}

describe('the turn to take a backup', () => {
  const at = (timeMs: number, runningMs: number | null = null) => ({
    backup: { timeMs, runningMs, problem: null, warning: null },
  });

  /** The nodes that would take one at that time. */
  function due(nowMs: number, nodes: readonly NodeStatus[], sinceMs = 0): string[] {
    const status = { clusterId: 'c', leader: null, term: 1, commitIndex: 1, nodes };
    return nodes
      .filter(({ peerId }) => isBackupDue(status, { peerId, everyMs: HOUR_MS, sinceMs, nowMs }))
      .map(({ name }) => name);
  }

  it("is the leader's once the interval has passed since the newest backup of any node", () => {
    const nodes = [taker(1, at(5_000)), taker(2, { role: 'leader' }), taker(3, at(9_000))];
    assert.deepEqual(due(8_999 + HOUR_MS, nodes), []);
    assert.deepEqual(due(9_000 + HOUR_MS, nodes), ['n2']);
  });

  it('ignores timestamps from a clock that has since been set back', () => {
    const nodes = [taker(1, at(25 * HOUR_MS)), taker(2, { role: 'leader' })];
    assert.deepEqual(due(2 * HOUR_MS, nodes, 24 * HOUR_MS), ['n1', 'n2']);
    nodes.push(taker(3, at(2 * HOUR_MS)));
    assert.deepEqual(due(3 * HOUR_MS - 1, nodes), []);
    assert.deepEqual(due(3 * HOUR_MS, nodes), ['n2']);
  });

  it('passes to the other nodes in order if no backup results', () => {
    const nodes = [taker(1), taker(2, { role: 'leader' }), taker(3)];
    assert.deepEqual(due(59_999, nodes), ['n2']);
    assert.deepEqual(due(60_000, nodes), ['n1', 'n2']);
    assert.deepEqual(due(120_000, nodes), ['n1', 'n2', 'n3']);
  });

  it('skips a node that takes no backups or is down', () => {
    const nodes = [taker(1), taker(2, { role: 'leader', backup: null }), taker(3, { state: 'down' })];
    assert.deepEqual(due(0, nodes), ['n1']);
    assert.deepEqual(due(HOUR_MS, [taker(1, { state: 'down' }), taker(2, { backup: null })]), []);
  });

  it('passes to no node while a backup is running', () => {
    const nodes = [taker(1, { role: 'leader' }), taker(2, at(0, HOUR_MS))];
    assert.deepEqual(due(HOUR_MS, nodes), []);
    assert.deepEqual(due(HOUR_MS, [nodes[0] ?? assert.fail(), taker(2, { ...at(0, HOUR_MS), state: 'down' })]), ['n1']);
  });

  it('passes to the other nodes in order if the running backup stalls', () => {
    const nodes = [taker(1, { role: 'leader', ...at(0, HOUR_MS) }), taker(2, at(0)), taker(3, at(0))];
    assert.deepEqual(due(HOUR_MS + 299_999, nodes), []);
    assert.deepEqual(due(HOUR_MS + 300_000, nodes), ['n2']);
    assert.deepEqual(due(HOUR_MS + 360_000, nodes), ['n2', 'n3']);
    // Once another has taken it, the next is due in its time, and that of those which do not hang.
    const taken = nodes.with(1, taker(2, at(HOUR_MS + 300_000)));
    assert.deepEqual(due(2 * HOUR_MS + 299_999, taken), []);
    assert.deepEqual(due(2 * HOUR_MS + 300_000, taken), ['n2']);
  });

  it('comes after startup, and to one node first, however old the newest backup is', () => {
    for (const times of [{}, at(1)]) {
      const nodes = [taker(1, times), taker(2, { ...times, role: 'leader' })];
      const startMs = 9 * HOUR_MS;
      assert.deepEqual(due(startMs - 1, nodes, startMs), []);
      assert.deepEqual(due(startMs, nodes, startMs), ['n2']);
      assert.deepEqual(due(startMs + 60_000, nodes, startMs), ['n1', 'n2']);
    }
  });
});

describe('scheduled backups', () => {
  let directory: string;
  let cluster: FakeCluster;
  let nowMs: number;
  let told: string[];

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'holdfast-series-'));
    cluster = await FakeCluster.start();
    cluster.store(1_000, 'a');
    nowMs = Date.UTC(2026, 10, 23, 19, 5, 7, 89);
    told = [];
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));

  const series = () =>
    new BackupSeries({
      directory: join(directory, 'backups'),
      log: (level, message) => void told.push(`${level} ${message}`),
      nowMs: () => nowMs,
    });
  const take = (taken = series()) => taken.take(cluster.client, () => {});
  const names = async () => (await readdir(join(directory, 'backups'))).sort();
  /** The kinds of the parts in each chain. */
  async function kinds(): Promise<string[][]> {
    const backups = await names();
    return Promise.all(
      backups.map(async (name) => {
        const { links: parts } = await openBackup(join(directory, 'backups', name), {});
        return parts.map(({ kind }) => kind);
      }),
    );
  }

  it('begin with a full one, named after its time, and continue incrementally', async () => {
    assert.equal(await series().newestMs(), null);
    await take();
    assert.deepEqual(await names(), ['20261123T190507Z']);
    cluster.store(2_000, 'b');
    nowMs += HOUR_MS;
    const { path, link: part } = await take();
    assert.deepEqual([path, part.number], [join(directory, 'backups', '20261123T190507Z'), 2]);
    assert.deepEqual(await kinds(), [['full', 'incremental']]);
    assert.equal(await series().newestMs(), 2_000);
    assert.deepEqual(told, []);
  });

  it('start a new chain after log compaction or for another cluster, and report that', async () => {
    await take();
    cluster.hasGap = true;
    nowMs += HOUR_MS;
    await take();
    cluster.hasGap = false;
    cluster.clusterId = 'd';
    nowMs += HOUR_MS;
    await take();
    assert.deepEqual(await kinds(), [['full'], ['full'], ['full']]);
    assert.deepEqual(told, Array(2).fill('warn incremental backup is not possible; starting a new full backup'));
  });

  it('release the log that the previous backup needed once the new one is complete', async () => {
    await take();
    cluster.hasGap = true;
    cluster.failsAtChunk = 0;
    nowMs += HOUR_MS;
    const taken = series();
    await assert.rejects(take(taken));
    assert.deepEqual(cluster.released.splice(0), ['b2'], 'of the one that was given up');
    cluster.failsAtChunk = Number.POSITIVE_INFINITY;
    await take(taken);
    assert.deepEqual(cluster.released, ['b1']);
    cluster.hasGap = false;
    nowMs += HOUR_MS;
    await take(taken);
    assert.deepEqual(cluster.released, ['b1']);
  });

  it('start a new chain if a file of the newest has changed size, and warn while it exists', async () => {
    const taken = series();
    const { path } = await take(taken);
    nowMs += HOUR_MS;
    await take(taken);
    await truncate(join(path, '0001.data'), 100);
    nowMs += HOUR_MS;
    await take(taken);
    assert.deepEqual((await kinds()).at(-1), ['full']);
    assert.deepEqual(told, ['error backup is damaged; starting a new full backup']);
    assert.match(
      (await taken.warning()) ?? '',
      /0001\.data: it has 100 bytes instead of \d+; a new full backup was started: move /,
    );
    nowMs += HOUR_MS;
    await take(taken);
    assert.deepEqual((await kinds()).at(-1), ['full', 'incremental']);
    assert.notEqual(await taken.warning(), null);
    await rm(path, { recursive: true });
    assert.equal(await taken.warning(), null);
  });

  it('read every byte of the newest again once a day, and after a start', async () => {
    const taken = series();
    const flip = async (path: string) => {
      const bytes = await readFile(join(path, '0001.data'));
      bytes[40] = (bytes[40] ?? 0) ^ 1;
      await writeFile(join(path, '0001.data'), bytes);
    };
    const { path } = await take(taken);
    await flip(path);
    nowMs += 24 * HOUR_MS - 1;
    await take(taken);
    assert.deepEqual(await kinds(), [['full', 'incremental']], 'not yet');
    nowMs += 1;
    const { path: second } = await take(taken);
    assert.deepEqual(await kinds(), [['full', 'incremental'], ['full']]);
    await flip(second);
    nowMs += HOUR_MS;
    await take();
    assert.deepEqual((await kinds()).at(-1), ['full']);
    assert.equal((await names()).length, 3);
  });

  it('start a new chain if another process has been extending the newest beyond the stall limit', async () => {
    const { path } = await take();
    const unlock = await lockBackup(path);
    const taken = series();
    for (let i = 0; i < 5; i += 1) {
      nowMs += 60_000;
      await assert.rejects(take(taken), { code: 'DIRECTORY_LOCKED' });
    }
    nowMs += 60_000;
    await take(taken);
    assert.deepEqual(await kinds(), [['full'], ['full']]);
    await unlock();
  });

  it('extend the chain that was started last, even if the clock has since been set back', async () => {
    nowMs += 24 * HOUR_MS;
    await take();
    nowMs -= 24 * HOUR_MS;
    assert.equal(await series().newestMs(), null);
    await take();
    nowMs += HOUR_MS;
    await take();
    assert.deepEqual(await kinds(), [['full', 'incremental'], ['full']]);
  });

  it('start a new chain beside a damaged one', async () => {
    const { path } = await take();
    await writeFile(join(path, '0001.manifest'), 'x');
    nowMs += HOUR_MS;
    await take();
    assert.deepEqual((await readdir(path)).sort(), ['0001.data', '0001.manifest'], 'which is left as it is');
    assert.equal((await names()).length, 2);
  });

  it('resume after an interrupted full backup', async () => {
    cluster.failsAtChunk = 0;
    await assert.rejects(take(), { code: 'TIMEOUT' });
    cluster.failsAtChunk = Number.POSITIVE_INFINITY;
    nowMs += HOUR_MS;
    await take();
    assert.deepEqual(await kinds(), [['full']]);
  });

  describe('by a node', () => {
    let schedule: BackupSchedule;
    let states: string[];
    let clockReads = 0;

    function begin(client = cluster.client, taken = series()): void {
      states = [];
      schedule = new BackupSchedule({
        series: taken,
        everyMs: 2_000,
        node: {
          peerId: 'p1',
          tellBackup: (status) => {
            cluster.backup = status;
            const what = status.runningMs !== null ? 'running' : (status.problem ?? 'well');
            states.push(`${status.timeMs === nowMs ? 'now' : status.timeMs} ${what}`);
          },
        },
        client,
        log: (level, message) => void told.push(`${level} ${message}`),
        nowMs: () => {
          clockReads += 1;
          return nowMs;
        },
      });
      schedule.start();
    }
    afterEach(() => schedule.stop());

    /** Lets the schedule poll twice, then waits until it has reported `count` states and no backup is running. */
    const poll = async (count = 1) => {
      // A poll that takes no backup reads the clock at most twice.
      for (const target = clockReads + 3; clockReads < target;) await setTimeout(10);
      while (states.length < count || states.at(-1)?.endsWith('running')) await setTimeout(10);
    };

    it('fail from the start if the directory is a URL, and say where earlier ones are', async () => {
      begin(cluster.client, new BackupSeries({ directory: 'gs://bucket/b', log: () => {}, nowMs: () => nowMs }));
      await poll();
      assert.deepEqual([states[0], told[0]], [states.at(-1), 'error backup failed']);
      assert.match(states[0] ?? '', /^null gs:\/\/bucket\/b is not a local path.* \.\/gs:\/bucket\/b /);
    });

    it('are reported with the cause of a failure, and retried later', async () => {
      cluster.failsAtChunk = 0;
      begin();
      await poll(3);
      assert.deepEqual(states, ['null well', 'null running', 'null no answer within 1 ms']);
      assert.deepEqual(told, ['error backup failed']);
      cluster.failsAtChunk = Number.POSITIVE_INFINITY;
      await poll();
      assert.equal(states.length, 3, 'not at once');
      nowMs += 3_000;
      cluster.store(nowMs, 'b');
      await poll(5);
      assert.deepEqual(states.slice(3), ['null running', 'now well']);
      await poll();
      assert.equal(states.length, 5, 'once in its time');
      await schedule.stop();
      begin();
      await poll();
      assert.deepEqual(states, ['now well'], 'also over a restart');
    });

    it('are retried after a failure, even once another node leads and takes them', async () => {
      const { client } = cluster;
      let hasOtherLeader = false;
      const execute = async (request: { readonly type: string }) => {
        if (request.type !== 'status' || !hasOtherLeader) return client.execute(request as never);
        const backup = { timeMs: nowMs, runningMs: null, problem: null, warning: null };
        return { nodes: [taker(1, { backup: cluster.backup }), taker(2, { role: 'leader', backup })] };
      };
      cluster.failsAtChunk = 0;
      begin({ ...client, execute: execute as BackupClient['execute'] });
      await poll(3);
      hasOtherLeader = true;
      cluster.failsAtChunk = Number.POSITIVE_INFINITY;
      nowMs += 5_000;
      cluster.store(nowMs, 'b');
      await poll(5);
      assert.deepEqual(states.slice(3), ['null running', 'now well']);
      nowMs += 60_000;
      await poll();
      assert.equal(states.length, 5, 'and then left to the leader');
    });

    it('are reported with a warning while a damaged one exists', async () => {
      const { path } = await take();
      await truncate(join(path, '0001.data'), 1);
      nowMs += HOUR_MS;
      cluster.store(nowMs, 'b');
      begin();
      await poll(3);
      assert.equal(states.at(-1), 'now well');
      assert.match(cluster.backup?.warning ?? '', /is damaged: .*0001\.data/);
    });

    it('are left to another process that takes one in the same directory', async () => {
      const { path } = await take();
      const unlock = await lockBackup(path);
      begin();
      await poll(3);
      assert.deepEqual(states, ['1000 well', '1000 running', '1000 well']);
      assert.deepEqual(told, []);
      await unlock();
    });

    it('stop with the node, even during a backup', async () => {
      let onRequested = () => {};
      const requested = new Promise<void>((resolve) => {
        onRequested = resolve;
      });
      const pending: ((error: Error) => void)[] = [];
      const close = async () => {
        for (const reject of pending) reject(new Error('the client is closed'));
      };
      const { client } = cluster;
      const execute = (request: { readonly type: string }) => {
        if (request.type !== 'backup-read') return client.execute(request as never);
        onRequested();
        return new Promise<never>((_, reject) => pending.push(reject));
      };
      begin({ ...client, execute: execute as BackupClient['execute'], close });
      await requested;
      await schedule.stop();
      assert.equal(states.at(-1), 'null well');
      assert.deepEqual(await kinds(), [[]]);
    });

    it("do not delay the node's shutdown when their disk hangs", async () => {
      let onRequested = () => {};
      const requested = new Promise<void>((resolve) => {
        onRequested = resolve;
      });
      const hanging = series();
      hanging.take = () => {
        onRequested();
        return new Promise(() => {});
      };
      begin(cluster.client, hanging);
      await requested;
      await schedule.stop();
      assert.equal(states.at(-1), 'null running');
    });
  });
});
