import assert from 'node:assert/strict';
import fs, { chown, mkdir, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import type { RequestError } from '@holdfast/protocol';
import { DataDirectory, MemoryDisk, type NodeRecord, readNodeRecord } from '@holdfast/storage';
import { addressOf, closeHosts, listening } from '../../../test-kit/src/hosts.ts';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { DATA_DIRECTORY } from '../../simulation/src/cluster/platform.ts';
import { replaceJsonFile } from '../../storage/src/directory/json-file.ts';
import { readWholeFile } from '../../storage/src/directory/whole-file.ts';
import { MemberDirectory } from '../src/membership/member-directory.ts';
import { compareEpoch, qualifiedClusterId } from '../src/recovery/epoch.ts';
import { refuseRivalRecovery } from '../src/recovery/rivals.ts';
import { recoverNode } from '../src/recovery/stopped-node.ts';
import { PeerQueries } from '../src/rpc/peer-query.ts';
import { systemPlatform } from '../src/system-platform.ts';
import { silentLog } from './silent-log.ts';
import { TestNetwork } from './test-network.ts';

describe('a recovery epoch', () => {
  it('orders the nodes of one cluster', () => {
    const ids = [0, 1, 2].map((epoch) => qualifiedClusterId({ clusterId: 'c', epoch }));
    assert.deepEqual(ids, ['c', 'c@1', 'c@2']);
    assert.deepEqual(
      [...ids, 'd@1'].map((id) => compareEpoch(id, { clusterId: 'c', epoch: 1 })),
      ['older', 'same', 'newer', 'unrelated'],
    );
  });
});

describe('a recovered node', () => {
  const recovery = { fromEpoch: 0, retired: ['down', 'b'].map((peerId) => ({ peerId, address: `${peerId}:1` })) };
  const cases: readonly [string, peerId: string, other: object, own: object, rival?: string][] = [
    ['a former member that was recovered too', 'b', {}, {}, 'b:1'],
    ['a stranger at the address of a former member', 'c', {}, {}],
    ['a former member that was not recovered', 'b', { recovery: undefined }, {}],
    ['a recovery from another epoch', 'b', { recovery: { ...recovery, fromEpoch: 1 } }, {}],
    ['a rival, once another node has joined it', 'b', {}, { members: [{}, {}] }],
  ];
  for (const [name, peerId, other, own, rival] of cases) {
    it(`${rival ? 'never starts again' : 'starts'} beside ${name}`, async () => {
      const clock = new ManualClock();
      const network = new TestNetwork(clock);
      let stored: NodeRecord | undefined;
      const directory = {
        async writeNode(record) {
          stored = record;
        },
      } as DataDirectory;
      async function start(id: string, address: string, fields?: object): Promise<string | undefined> {
        const record = { clusterId: 'c', members: [{}], recovery, ...fields } as unknown as NodeRecord;
        const started = refuseRivalRecovery(clock, record, [], network.host(id, address), directory);
        const [error] = await Promise.all([
          started.catch(({ failure, message }) => JSON.stringify(failure ?? message)),
          clock.pass(10_000),
        ]);
        return error?.replace(/.*node at (\S+) was also recovered.*--join \1.*/, '$1');
      }
      assert.equal(await start(peerId, 'b:1', { ...other, members: [{}, {}] }), undefined);
      assert.equal(await start('a', 'a:1', own), rival);
      network.kill(peerId);
      assert.equal(await start('restarted', 'a:2', stored), rival);
    });
  }
});

describe('the recovery of a data directory', () => {
  const path = useTemporaryDirectory('test', closeHosts);
  /** The files of a simulated node, by their paths in its directory. */
  const files = new Map<string, Uint8Array>();
  let record: NodeRecord;

  before(async () => {
    const cluster = await new ScriptedCluster({ hasDiskEngine: false }).grow(1);
    const { machine } = cluster.node(1);
    for (const id of 'abcd') await cluster.complete(cluster.requester(machine).store(id, id.repeat(1_000)));
    machine.crash();
    const copy = new MemoryDisk();
    copy.restore(machine.disk.copy());
    const disk = copy.mount();
    record = { ...((await readNodeRecord(disk, DATA_DIRECTORY)) ?? assert.fail()), members: [], addresses: [] };
    for (const folder of ['log', 'snapshots']) {
      for (const name of await disk.list(`${DATA_DIRECTORY}/${folder}`))
        files.set(
          `${folder}/${name}`,
          (await readWholeFile(disk, `${DATA_DIRECTORY}/${folder}/${name}`)) ?? assert.fail(),
        );
    }
  });

  beforeEach(async () => {
    await writeRecord({});
    for (const folder of ['log', 'snapshots']) await mkdir(join(path, folder), { recursive: true });
    for (const [name, bytes] of files) await writeFile(join(path, name), bytes);
  });

  async function writeRecord(fields: Partial<NodeRecord>): Promise<void> {
    const directory = await DataDirectory.open(path);
    await directory.writeNode({ ...record, ...fields }).finally(() => directory.close());
  }

  const recover = ({ confirm = async () => true, ...options }: Partial<Parameters<typeof recoverNode>[0]> = {}) =>
    recoverNode({
      dataDirectory: path,
      log: silentLog,
      dropSessions: false,
      ...options,
      // Retired members would be probed at their simulated addresses.
      confirm: (survivor, plan) =>
        plan.retired.length === 0 ? confirm(survivor, plan) : assert.fail('the node is the only member'),
    });

  /** Makes the node remember a peer, and returns a function that lets this peer respond. */
  async function addPeer(epochSuffix: string): Promise<() => void> {
    const host = await listening();
    await writeRecord({ addresses: [addressOf(host)] });
    const ports = { host, clock: new ManualClock(), directory: new MemberDirectory(), log: silentLog };
    return () => new PeerQueries({ ...ports, clusterId: record.clusterId + epochSuffix }).start();
  }

  it('happens only if it is confirmed', async () => {
    for (const isConfirmed of [false, true]) {
      const { isRecovered } = await recover({ dryRun: !isConfirmed, confirm: async () => isConfirmed });
      assert.deepEqual([isRecovered, /before-recovery/.test(String(await readdir(path)))], [isConfirmed, isConfirmed]);
    }
  });

  it('first completes an interrupted one, and says so', async () => {
    await replaceJsonFile(systemPlatform.disk, path, 'recovery.json', { record, isArchived: true });
    const logged: string[] = [];
    await recover({ log: (_level, text) => logged.push(text), confirm: async () => false });
    assert.ok(logged.includes('completed an interrupted recovery'));
  });

  it('is refused if a member starts while the operator reads the plan', async () => {
    const respond = await addPeer('');
    await assert.rejects(recover({ confirm: async () => respond() === undefined }), /still running at 127/);
  });

  it('passes on an unexpected error as it is', () =>
    assert.rejects(recover({ confirm: () => Promise.reject(new RangeError('bug')) }), RangeError));

  it('goes ahead, without a warning, beside a node of another cluster', async () => {
    (await addPeer('-other'))();
    assert.ok((await recover({ log: (level) => assert.notEqual(level, 'warn') })).isRecovered);
  });

  it('is refused before the plan if the cluster was recovered elsewhere', async () => {
    (await addPeer('@1'))();
    await assert.rejects(recover({ confirm: () => assert.fail() }), /recovered without this node/);
  });

  const damage = () => Promise.all([...files].map(([name, bytes]) => writeFile(join(path, name), bytes.toReversed())));
  const obstacles: readonly [string, () => Promise<unknown>, RegExp, options?: object][] = [
    ['node.json is missing', () => rm(join(path, 'node.json')), /cannot read.*of a stopped node/],
    ['the node has no log', () => writeRecord({ hasLog: false }), /contains no data.*restore a backup/],
    [
      'the log is a link',
      () => rename(join(path, 'log'), join(path, 'x')).then(() => symlink('x', join(path, 'log'))),
      /symbolic link/,
    ],
    [
      'a dry run would complete another',
      () => writeFile(join(path, 'recovery.json'), '{'),
      /was interrupted/,
      { dryRun: true },
    ],
    [
      'an earlier one cannot be completed',
      () => writeFile(join(path, 'recovery.json'), '{'),
      /old files are in this directory/,
    ],
    ['its files are damaged', damage, /Use another node.*--data \/\S+ --salvage --dry-run/],
    ['a salvage finds nothing', damage, /^(?!.*--salvage --dry-run).*"hint"/, { salvage: true }],
  ];
  for (const [name, prepare, refusal, options] of obstacles) {
    it(`is refused if ${name}`, async () => {
      await prepare();
      assert.match(await recover(options).then(String, (error) => JSON.stringify(error.failure)), refusal);
    });
  }

  it('salvages a damaged log only on request', async () => {
    for (const [name, bytes] of files) {
      const at = Math.floor(0.5 * bytes.findLastIndex((byte) => byte !== 0));
      if (name.startsWith('log/') && at > 0) await writeFile(join(path, name), bytes.with(at, ~(bytes[at] ?? 0)));
    }
    await assert.rejects(recover(), ({ failure }: RequestError) => /--salvage --dry-run/.test(JSON.stringify(failure)));
    assert.ok((await recover({ salvage: true })).isRecovered);
  });

  it("is refused to root in another user's directory", async function () {
    if (process.getuid?.() !== 0) skip(this, 'needs root');
    await chown(join(path, 'node.json'), 1_234, 1_234);
    await assert.rejects(recover(), /belongs to user 1234/);
  });

  it('is refused if the log is on a volume of its own', async () => {
    const { lstat } = fs;
    // Mounting a volume would need root.
    const mounted = mock.method(fs, 'lstat', async (file: string) =>
      Object.assign(await lstat(file), file === join(path, 'log') && { dev: -1 }),
    );
    syncBuiltinESMExports();
    try {
      await assert.rejects(recover(), /log is a mount point/);
    } finally {
      mounted.mock.restore();
      syncBuiltinESMExports();
    }
  });
});
