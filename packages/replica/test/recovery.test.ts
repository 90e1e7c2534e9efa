import assert from 'node:assert/strict';
import {
  checksum,
  type DiskCopy,
  MemoryDisk,
  type NodeRecord,
  readNodeRecord,
  recoveryArchivePath,
  settleRecovery,
} from '@holdfast/storage';
import { Random } from '../../../test-kit/src/random.ts';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { DATA_DIRECTORY as path } from '../../simulation/src/cluster/platform.ts';
import { openSurvivor, planRecovery, recover, type StorageBootPorts, salvageSurvivor } from '../src/index.ts';
import { successorOf } from '../src/recovery/successor.ts';
import { store, TestClient } from './test-client.ts';

const wallMs = Date.UTC(2030, 0, 1);

describe('recovery from one survivor', () => {
  const random = new Random(1);
  let original: DiskCopy;
  let lastWrite: ReturnType<TestClient['next']>;

  /** The leader loses its followers. Its log ends with a write that is not committed. */
  before(async () => {
    const cluster = await new ScriptedCluster({ seed: 1, logSegmentBytes: 4_096 }).grow(3);
    const client = new TestClient(cluster);
    await client.store(cluster.node(1), 'a', 1, { user: 'ann' });
    cluster.node(2).machine.crash();
    cluster.node(3).machine.crash();
    lastWrite = client.next();
    assert.equal((await client.write(cluster.node(1), store('tail', 2), lastWrite)).ok, false);
    cluster.node(1).machine.crash();
    original = cluster.node(1).machine.disk.copy();
  });

  async function open(disk: MemoryDisk, at = path, opener = openSurvivor) {
    const ports: StorageBootPorts = {
      disk: disk.mount(),
      directory: {
        path: at,
        logDirectory: `${at}/log`,
        engineDirectory: `${at}/engine`,
        snapshotDirectory: `${at}/snapshots`,
      },
      randomBytes: (count) => random.bytes(count),
      hashBytes: checksum,
      yieldTurn: () => Promise.resolve(),
      logKeepBytes: 8_192,
      logSegmentBytes: 4_096,
    };
    await settleRecovery(ports.disk, at);
    const record: NodeRecord = (await readNodeRecord(ports.disk, at)) ?? assert.fail('node.json is missing');
    return { ports, ...(await opener(ports, record)) };
  }

  async function runRecovery(disk: MemoryDisk, dropSessions = false, opener = openSurvivor): Promise<void> {
    const survivor = await open(disk, path, opener);
    await recover(
      survivor.ports,
      survivor,
      await planRecovery(survivor, { wallMs, dropSessions, loginChoice: 'keep' }),
    );
  }

  async function assertRecovered(disk: MemoryDisk): Promise<void> {
    const { machine, record } = await open(disk);
    assert.deepEqual([machine.conf.voters, machine.removedMemberIds], [[1], [2, 3]]);
    assert.deepEqual([machine.get('a')?.revision, machine.get('tail')?.revision], [1, 2]);
    assert.equal(machine.replyTo(lastWrite)?.ok, true);
    assert.ok(machine.revision > 2 ** 40);
    const archived = await open(disk, recoveryArchivePath(path, record.epoch ?? 0));
    assert.deepEqual([archived.machine.conf.voters, archived.machine.revision], [[1, 2, 3], 2]);
  }

  for (const failure of ['power cut', 'kill', 'I/O error', 'power cut in a salvage'] as const) {
    it(`leaves the old node or the recovered one after a failure at any step: ${failure}`, async () => {
      const opener = failure.endsWith('salvage') ? salvageSurvivor : openSurvivor;
      const outcomes = new Set<string>();
      for (let step = 1, left = 0; left <= 0; step += opener === salvageSurvivor ? 7 : 1) {
        left = step;
        let interrupt = () => {};
        let isArmed = true;
        const disk: MemoryDisk = new MemoryDisk({
          fault: (operation) => {
            if (!isArmed || ['read', 'list', 'size', 'close'].includes(operation) || --left !== 0) return undefined;
            if (failure === 'I/O error') return 'EIO';
            if (failure === 'kill') disk.kill();
            else disk.crash(random.next);
            interrupt();
            return 'EIO';
          },
        });
        disk.restore(original);
        await new Promise<void>((resolve, reject) => {
          interrupt = resolve;
          runRecovery(disk, false, opener).then(resolve, (error) => (left > 0 ? reject(error) : resolve()));
        });
        isArmed = false;
        disk.kill();
        const { record, machine } = await open(disk);
        outcomes.add(record.epoch === undefined ? 'old' : 'recovered');
        if (record.epoch === undefined) {
          assert.deepEqual(machine.conf.voters, [1, 2, 3], `step ${step}`);
          await runRecovery(disk, false, opener);
        }
        disk.crash(random.next);
        await assertRecovered(disk);
      }
      assert.deepEqual([...outcomes], ['old', 'recovered']);
    });
  }

  it('makes every new file durable before it commits to them', async () => {
    const staged = (names: Iterable<string>) => [...names].filter((name) => name.includes('recovery.new')).sort();
    let files: { visible: string[]; durable: string[] } | undefined;
    const disk: MemoryDisk = new MemoryDisk({
      fault(operation, file) {
        if (operation !== 'rename' || !file.includes('recovery.json')) return undefined;
        const afterPowerCut = disk.copyAfterCrash(random.next, () => false);
        files ??= { visible: staged(disk.paths()), durable: staged(afterPowerCut.files.keys()) };
      },
    });
    disk.restore(original);
    await runRecovery(disk);
    assert.ok(files?.visible.length);
    assert.deepEqual(files.durable, files.visible);
  });

  it('remembers the retired members through a repeated recovery, until it retires others', async () => {
    const disk = new MemoryDisk();
    disk.restore(original);
    const { retired } = await planRecovery(await open(disk), { wallMs, dropSessions: false });
    for (const [count, expected] of [
      [2, [2, 3]],
      [0, [2, 3]],
      [1, [2]],
    ] as const) {
      const survivor = await open(disk);
      const plan = await planRecovery(survivor, { wallMs, dropSessions: false, loginChoice: 'keep' });
      await recover(survivor.ports, survivor, { ...plan, retired: retired.slice(0, count) });
      const { record, machine } = await open(disk);
      assert.deepEqual(
        record.recovery?.retired.map(({ nodeId }) => nodeId),
        expected,
      );
      const next = survivor.machine.appliedIndex + 1;
      assert.deepEqual([record.configurationIndex, machine.appliedIndex, machine.conf.autoLeave], [next, next, false]);
    }
  });

  it('refuses a node that is no member, and leaves no files after a failure', async () => {
    const disk = new MemoryDisk();
    disk.restore(original);
    const [survivor, options] = [await open(disk), { wallMs, dropSessions: false, loginChoice: 'keep' } as const];
    await assert.rejects(
      planRecovery({ ...survivor, record: { ...survivor.record, nodeId: 9 } }, options),
      /not a member/,
    );
    const files = await survivor.ports.disk.list(path);
    await assert.rejects(
      recover(survivor.ports, { ...survivor, close: () => assert.fail() }, await planRecovery(survivor, options)),
    );
    assert.deepEqual(await survivor.ports.disk.list(path), files);
  });

  it('drops all sessions on request, also in a second recovery', async () => {
    const disk = new MemoryDisk();
    disk.restore(original);
    await runRecovery(disk);
    await runRecovery(disk, true);
    const { machine } = await open(disk);
    assert.deepEqual(
      [await machine.count(), await machine.count({ user: 'ann' }), machine.get('a')],
      [0, 0, undefined],
    );
    assert.ok(machine.revision > 2 ** 41);
  });
});

describe('the first epoch, revision and term after a recovery', () => {
  const last = { epoch: 0, revision: 5_000, term: 7 };
  const first = successorOf(last, 3, wallMs);

  it('supersede an earlier recovery from another survivor, and what that has written since', () => {
    const second = successorOf({ ...last, revision: 10 }, 1, wallMs + 600_000);
    assert.ok(second.epoch > first.epoch);
    assert.ok(second.revision > first.revision + 600 * 100_000);
    assert.notEqual(second.term, first.term);
  });

  it('differ for simultaneous recoveries', () => {
    assert.notEqual(successorOf(last, 2, wallMs).epoch, first.epoch);
  });

  it('grow although the clock went back', () => {
    const second = successorOf(first, 1, 0);
    assert.ok(second.epoch > first.epoch && second.term > first.term && second.revision > first.revision + 2 ** 40);
  });

  it('are refused before revisions overflow', () => {
    assert.throws(() => successorOf(last, 1, Date.UTC(2100, 0, 1)), /revision above its maximum/);
  });
});
