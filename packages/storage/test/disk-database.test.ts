import assert from 'node:assert/strict';
import { appendFile, readdir, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { ClassicLevel } from 'classic-level';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { isBlockKey } from '../src/engine/block-keys.ts';
import { tablesOf } from '../src/engine/leveldb/level-manifest.ts';
import { type Engine, type EngineWrite, Keyring, MasterKey, openEngine } from '../src/index.ts';

const BLOCK_BYTES = 16_384;
const root: EngineWrite = { type: 'put', key: Uint8Array.of(0xff, 0xff, 0x10), value: Uint8Array.of(1) };
const keyOf = (number: number) => Uint8Array.of(0xff, 0xfe, 0x20, 0, 0, 0, 0, number >> 8, number);

function blocks(type: 'put' | 'del', from: number, length: number): EngineWrite[] {
  const value = Buffer.alloc(BLOCK_BYTES, 7);
  return Array.from({ length }, (_, i) => ({ type, key: keyOf(from + i), value, recordBytes: 100 }));
}

describe('blocks in the disk engine', () => {
  const directory = useTemporaryDirectory('test', () => engine.close());
  let engine: Engine;
  const keyring = new Keyring([new MasterKey(new Uint8Array(32))]);
  const open = () => openEngine({ backend: 'disk', directory, sealing: { keyring } });
  const storedBlocks = async () => Math.floor(Number((await engine.stats()).tableSizeBytes) / BLOCK_BYTES);
  const blockTables = async () => (await tablesOf(directory)).filter(({ first }) => isBlockKey(first));
  const manifestPath = async () => join(directory, (await readFile(join(directory, 'CURRENT'), 'utf8')).trim());

  beforeEach(async () => {
    engine = await open();
    await engine.write([root, ...blocks('put', 0, 20)]);
  });

  async function flipBit(): Promise<void> {
    await engine.close();
    const [table] = await blockTables();
    const path = join(directory, `${`${table?.number}`.padStart(6, '0')}.ldb`);
    const bytes = await readFile(path);
    await writeFile(path, bytes.fill(bytes.readUInt8(100) ^ 1, 100, 101));
  }

  it('are durable before the root', async () => {
    await engine.close();
    for (const name of await readdir(directory)) if (name.endsWith('.log')) await truncate(join(directory, name));
    engine = await open();
    assert.deepEqual([engine.get(root.key), engine.get(keyOf(19))?.length], [undefined, BLOCK_BYTES]);
  });

  describe('when LevelDB skips a flush for lack of a file descriptor', () => {
    const skipFlushes = (times: number) =>
      mock.method(ClassicLevel.prototype, 'compactRange', async () => {}, { times });
    afterEach(() => mock.restoreAll());

    it('are flushed as soon as one is free', async () => {
      skipFlushes(2);
      await engine.write([...blocks('put', 20, 20), root]);
      assert.equal((await blockTables()).length, 2);
    });

    it('fail the checkpoint if none becomes free', async () => {
      skipFlushes(Number.POSITIVE_INFINITY);
      await assert.rejects(engine.checkpoint(), { code: 'ENGINE_FULL', message: /out of file descriptors/ });
    });
  });

  it('are not rewritten by later checkpoints', async () => {
    for (let round = 1; round <= 12; round += 1) {
      await engine.write(blocks('put', 20 * round, 20));
      await engine.write([root]);
      await engine.checkpoint();
    }
    assert.equal((await blockTables()).length, 13);
  });

  for (const restarts of [false, true]) {
    it(`return their space when deleted${restarts ? ' just before a restart' : ''}`, async () => {
      await engine.write([...blocks('put', 500, 20), ...blocks('put', 1_000, 20), root]);
      assert.equal(await storedBlocks(), 60);
      await engine.write([...blocks('del', 1_005, 10), ...blocks('del', 0, 20)]);
      if (restarts) {
        await engine.close();
        engine = await open();
      }
      for (let tries = 0; tries < 1_000 && (await storedBlocks()) > 30; tries += 1) await setTimeout(10);
      assert.equal(await storedBlocks(), 30);
    });
  }

  it('with large values are not rewritten when blocks on both sides are deleted', async () => {
    await engine.write([{ type: 'put', key: keyOf(20), value: new Uint8Array(300 * BLOCK_BYTES) }, root]);
    const large = (await blockTables()).at(-1) ?? assert.fail();
    await engine.write([...blocks('put', 21, 20), root]);
    await engine.write([...blocks('del', 0, 20), ...blocks('del', 21, 20)]);
    await until('the space is returned', async () => (await storedBlocks()) === 300);
    assert.deepEqual(
      (await blockTables()).map(({ number }) => number),
      [large.number],
    );
  });

  it('take the same space after a key rotation', async () => {
    await engine.renewKey(() => {});
    await engine.checkpoint();
    assert.equal(await storedBlocks(), 20);
  });

  it('are verified by the scrub and by reads', async () => {
    await flipBit();
    engine = await open();
    await assert.rejects(async () => engine.scrub?.(async () => {}), /checksum mismatch in the block/);
    assert.equal((await engine.failed).code, 'ENGINE_DAMAGED');
    assert.throws(() => engine.get(keyOf(0)), { code: 'ENGINE_DAMAGED' });
  });

  it('are scrubbed without reading the MANIFEST, which grows until the next start', async () => {
    await flipBit();
    engine = await open();
    await truncate(await manifestPath());
    await assert.rejects(async () => engine.scrub?.(async () => {}), /checksum mismatch in the block/);
  });

  it('are found in a MANIFEST that is too large to read at once', async function () {
    if (process.platform === 'win32') skip(this, 'needs sparse files');
    await engine.close();
    const tables = await tablesOf(directory);
    await truncate(await manifestPath(), 2 ** 31);
    assert.deepEqual(await tablesOf(directory), tables);
  });

  it("do not fill the disk with LevelDB's diagnostic log", async function () {
    if (process.platform === 'win32') skip(this, 'needs sparse files');
    const path = join(directory, 'LOG');
    await appendFile(path, Buffer.alloc(9 * 1_048_576, '.'));
    await engine.checkpoint();
    const { blocks: sectors } = await stat(path);
    assert.ok(sectors * 512 < 1_048_576, `${sectors} sectors`);
  });

  it('are verified at startup after repeated crashes', async () => {
    await flipBit();
    for (let crash = 0; crash < 3; crash += 1) {
      engine = await open();
      const starts = await readFile(join(directory, 'STARTS'));
      await engine.close();
      await writeFile(join(directory, 'STARTS'), starts);
    }
    await assert.rejects(open(), { code: 'ENGINE_DAMAGED' });
  });
});
