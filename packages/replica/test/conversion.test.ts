import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { cp, mkdir, readdir, readlink, rename, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { brotliDecompressSync, crc32 } from 'node:zlib';
import { encodeBatch, encodeCommandBody, operationCodes } from '@holdfast/protocol';
import { hasRowLayout, secretParts } from '@holdfast/sessions';
import { Keyring, Log, MasterKey, NodeDisk, type NodeRecord, openEngine, StorageError } from '@holdfast/storage';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { itemBatches, itemKinds } from '../../sessions/src/snapshots/snapshot-items.ts';
import { downgrade, openStorage, openSurvivor, type StorageBootPorts } from '../src/index.ts';
import { createLog, logOptions } from '../src/state/storage-boot.ts';
import { bootstrap } from './bootstrapped-log.ts';

/** Engine rows that version 0.1.0 wrote, and its snapshot and events after finishing any committed restore. */
interface Sample {
  readonly rows: readonly (readonly [key: string, value: string])[];
  readonly index: number;
  readonly snapshot: string;
  readonly eventsFrom: number;
  readonly events: readonly string[];
}

const samples: Record<'idle' | 'staging' | 'clearing' | 'moving', Sample> = JSON.parse(
  brotliDecompressSync(readFileSync(new URL('fixtures/row-layout.json.br', import.meta.url))).toString(),
);
const { idle } = samples;
const record = { clusterId: 'c0ffee', nodeId: 1, name: 'n1', shards: 8, backend: 'disk', bootCounter: 1 } as NodeRecord;
const bytesOf = (hex: string) => new Uint8Array(Buffer.from(hex, 'hex'));

async function itemsOf(chunks: AsyncIterable<Uint8Array>): Promise<string[]> {
  const items: string[] = [];
  for await (const batch of itemBatches(chunks)) {
    for (const { kind, payload } of batch) {
      if (kind !== itemKinds.trailer) items.push(`${kind} ${Buffer.from(payload).toString('hex')}`);
    }
  }
  return items.sort();
}

describe('a data directory of version 0.1.0', () => {
  const path = useTemporaryDirectory();
  let ports: StorageBootPorts;
  const at = (name: string) => join(path, name);
  const engines = async () => (await readdir(path)).filter((name) => name.startsWith('engine'));

  beforeEach(() => {
    ports = {
      disk: new NodeDisk(),
      directory: { path, logDirectory: at('log'), snapshotDirectory: at('snapshots'), engineDirectory: at('engine') },
      randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
      hashBytes: (data, seed) => crc32(data, seed),
      yieldTurn: async () => {},
      logKeepBytes: 1_048_576,
      logSegmentBytes: 4_096,
    };
  });

  /** The log is empty, so the engine is the only copy. */
  async function create({ rows, index }: Sample): Promise<void> {
    const encryption = ports.keyring && { keyring: ports.keyring, secretParts };
    const engine = await openEngine({ backend: 'disk', directory: at('engine'), sealing: encryption });
    await engine.write(rows.map(([key, value]) => ({ type: 'put', key: bytesOf(key), value: bytesOf(value) })));
    await engine.close();
    const start = { base: { ...bootstrap, index }, hardState: { term: 1, vote: 0, commit: index } };
    await (await Log.create(ports.disk, { ...logOptions(ports, record), ...start })).close();
  }

  async function assertOpensAs({ snapshot, eventsFrom, events }: Sample): Promise<void> {
    const { machine, engine, log } = await openStorage(ports, record);
    try {
      await machine.restores.finish(() => false);
      const { chunks, release } = await machine.snapshotChunks();
      assert.deepEqual(await itemsOf(chunks).finally(release), await itemsOf(Readable.from([bytesOf(snapshot)])));
      const page = machine.events({ revision: eventsFrom, order: 0 }, { touches: true }, { events: 100, bytes: 1e6 });
      assert.deepEqual(
        page.events.map(({ revision, type, id }) => `${revision} ${type} ${id}`),
        events,
      );
      assert.deepEqual([hasRowLayout(engine), await engines()], [false, ['engine']]);
    } finally {
      await engine.close();
      await log.close();
    }
  }

  async function assertUnconverted(): Promise<void> {
    const engine = await openEngine({ backend: 'disk', directory: at('engine') });
    const isOld = hasRowLayout(engine);
    await engine.close();
    assert.deepEqual([isOld, await engines()], [true, ['engine']]);
  }

  for (const [phase, sample] of Object.entries(samples)) {
    it(`is converted whole in restore phase "${phase}"`, async () => {
      await create(sample);
      await assertOpensAs(sample);
    });
  }

  it('is converted whole when encrypted', async () => {
    ports = { ...ports, keyring: new Keyring([new MasterKey(new Uint8Array(32))]) };
    await create(idle);
    await assertOpensAs(idle);
  });

  for (const [oldName, newName] of [
    ['engine', 'engine.new'],
    ['engine.old', 'engine.new'],
    ['engine.old', 'engine'],
    ['engine.discarded', 'engine'],
  ] as const) {
    it(`is converted after a crash that left ${oldName} and ${newName}`, async () => {
      await create(idle);
      await cp(at('engine'), at('rows'), { recursive: true });
      await assertOpensAs(idle);
      await rename(at('engine'), at(newName));
      await rename(at('rows'), at(oldName));
      await assertOpensAs(idle);
    });
  }

  for (const hasRun of [false, true]) {
    it(`is converted if the old version ${hasRun ? 'ran' : 'failed to start'} after an interrupted switch`, async () => {
      await create(idle);
      await cp(at('engine'), at('rows'), { recursive: true });
      await assertOpensAs(idle);
      await rename(at('engine'), at('engine.new'));
      await rename(at('rows'), at('engine.old'));
      if (hasRun) {
        await rm(at('log'), { recursive: true });
        await create(samples.moving);
      } else await (await openEngine({ backend: 'disk', directory: at('engine') })).close();
      await assertOpensAs(hasRun ? samples.moving : idle);
    });
  }

  describe('with a linked engine', () => {
    beforeEach(async () => {
      await create(idle);
      await mkdir(at('fast/db.old'), { recursive: true });
      await rename(at('engine'), at('fast/db'));
      await symlink(join('fast', 'db'), at('engine'), 'dir');
    });

    /** The operator's own `db.old` must survive. */
    async function assertConvertedInPlace(): Promise<void> {
      await assertOpensAs(idle);
      assert.equal(await readlink(at('engine')), join('fast', 'db'));
      assert.deepEqual((await readdir(at('fast'))).sort(), ['db', 'db.old']);
    }

    it('is converted on the linked disk', assertConvertedInPlace);

    for (const [oldName, newName] of [
      ['db', 'db.holdfast.new'],
      ['db.holdfast.old', 'db.holdfast.new'],
      ['db.holdfast.old', 'db'],
      ['db.holdfast.discarded', 'db'],
    ] as const) {
      it(`is converted after a crash that left ${oldName} and ${newName}`, async () => {
        await cp(at('fast/db'), at('rows'), { recursive: true });
        await assertConvertedInPlace();
        await rename(at('fast/db'), at(`fast/${newName}`));
        await rename(at('rows'), at(`fast/${oldName}`));
        await assertConvertedInPlace();
      });
    }
  });

  it('is unchanged by a full disk or an aborted start', async () => {
    await create(idle);
    const full = new StorageError({ code: 'ENGINE_FULL', directory: path, problem: 'full', errno: 'ENOSPC' });
    const openFull: typeof openEngine = async (options) =>
      Object.assign(await openEngine(options), { write: () => Promise.reject(full) });
    await assert.rejects(openStorage({ ...ports, openEngine: openFull }, record), /needs free space for a second copy/);
    await assertUnconverted();
    await assert.rejects(openStorage({ ...ports, signal: AbortSignal.abort() }, record), /aborted/);
    await assertUnconverted();
    await assertOpensAs(idle);
  });

  it('is refused and kept if a row is missing', async () => {
    await create({ ...idle, rows: idle.rows.slice(1) });
    await assert.rejects(openStorage(ports, record), { code: 'CORRUPT' });
    await assertUnconverted();
  });

  it('is not converted by offline commands', async () => {
    await create(idle);
    const survivor = await openSurvivor(ports, record);
    assert.equal(survivor.machine.get('s11')?.data.length, 1_650);
    await survivor.close();
    assert.equal((await downgrade(ports, record)).changed, false);
    await assertUnconverted();
  });

  it('can be downgraded if its node stopped before it received the data', async () => {
    const joiner = { ...record, nodeId: 2 };
    await createLog(ports, joiner);
    const { machine, engine, log } = await openStorage(ports, joiner);
    await machine.flush();
    await engine.close();
    await log.close();
    await assert.rejects(openSurvivor(ports, joiner), /never received/);
    assert.equal((await downgrade(ports, joiner)).sessions, 0);
  });

  for (const version of [3, 4, 5, 6])
    it(`can be downgraded once its log contains the switch to version ${version}`, async () => {
      await create(idle);
      const { log, engine } = await openStorage(ports, record);
      const commands = [
        { type: 'allocate-member', peerId: 'p', nonce: 'n', name: 'n1', address: 'a:1' },
        { type: 'update-member', nodeId: 1, name: 'n1', address: 'a:1', machineVersion: version },
        { type: 'set-version', version },
      ] as const;
      const data = encodeBatch(
        { originNode: 1, originIncarnation: 1, batchNumber: 1, timeMs: 5_000 },
        commands.map((one) => ({
          identity: undefined,
          operationCode: operationCodes[one.type],
          body: encodeCommandBody(one),
        })),
      );
      log.append({ entries: [{ index: idle.index + 1, term: 1, type: 'EntryNormal', data }] }, () => {});
      await log.close();
      await engine.close();
      assert.equal((await downgrade(ports, record)).machineVersion, version);
      await assertOpensAs(idle);
    });
});
