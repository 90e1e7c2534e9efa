import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { readMarkers } from '../src/engine/engine-markers.ts';
import { VIEWS } from '../src/engine/level-port.ts';
import { noCompression } from '../src/envelope/compression.ts';
import { type Engine, type EngineWrite, openEngine } from '../src/index.ts';
import { everyKey, keyOf, manyKeys } from './large-batch.ts';

/** The rounds of which an engine holds values. */
function roundsIn(engine: Engine): readonly (number | undefined)[] {
  return [...new Set(Array.from({ length: manyKeys }, (_, number) => engine.get(keyOf(number))?.[0]))];
}

describe('the engine on disk', () => {
  let directory: string;
  let engine: Engine;
  const open = () => openEngine({ backend: 'disk', directory, compression: noCompression });
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'holdfast-engine-'));
    engine = await open();
  });
  afterEach(async () => {
    await engine.close();
    await rm(directory, { recursive: true });
  });

  it('tells the newest value of every key, although a view was open while it compacted', async function () {
    this.timeout(60_000);
    const keys = 1_000;
    const rounds = new Uint8Array(keys);
    const put = (number: number): EngineWrite => ({
      type: 'put',
      key: keyOf(number),
      value: Buffer.alloc(30_000, rounds[number]),
    });
    await engine.write([put(7)]);
    const view = engine.snapshot();
    for (let step = 0; step < 40; step += 1) {
      const numbers = Array.from({ length: 100 }, (_, i) => 100 * (Math.floor(step / 6) % 10) + i);
      for (const number of numbers) rounds[number] = step + 1;
      await engine.write(numbers.map(put));
      for (const [number, round] of rounds.entries()) {
        if (round > 0) assert.equal(engine.get(keyOf(number))?.[0], round, `key ${number}`);
      }
    }
    assert.equal((await view.get(keyOf(7)))?.[0], 0);
    await view.release();
  });

  it('goes on reading a view in which reads are under way when a write comes', async () => {
    await engine.write(everyKey(manyKeys, 1));
    const view = engine.snapshot();
    const range = { from: keyOf(10), to: keyOf(5_010), limit: 10_000, sizeBytesMax: 1e9 };
    const early = view.read(range);
    await engine.write([{ type: 'del', key: keyOf(11) }, ...everyKey(manyKeys, 2)]);
    const [late, last, none] = await Promise.all([
      view.read(range),
      view.read({ ...range, after: keyOf(5_008) }),
      view.get(Buffer.from('key')),
    ]);
    assert.equal(late.filter(({ value }) => value[0] === 1).length, 5_000);
    assert.deepEqual(await early, late);
    assert.deepEqual([last, none], [late.slice(-1), undefined]);
    await view.release();
    await assert.rejects(view.read(range), { code: 'ENGINE_FAILED' });
  });

  it('has nothing of a large batch that was not put together, and keeps no room for it', async () => {
    await engine.write(everyKey(manyKeys, 1));
    function* breaking(): Generator<EngineWrite> {
      yield* everyKey(manyKeys, 2);
      assert.ok(existsSync(join(directory, 'BATCH')));
      throw new Error('no more');
    }
    await assert.rejects(engine.write(breaking()), /no more/);
    await engine.close();
    assert.ok(!existsSync(join(directory, 'BATCH')));
    engine = await open();
    assert.deepEqual(roundsIn(engine), [1]);
  });

  describe('of a process that was killed in the middle of a large batch', () => {
    let file: string;
    beforeEach(async () => {
      file = join(directory, 'BATCH');
      await engine.write(everyKey(manyKeys, 1));
      await engine.close();
      const child = fork(new URL('half-written-main.ts', import.meta.url), [directory]);
      assert.deepEqual(await once(child, 'exit'), [null, 'SIGKILL']);
    });

    it('has all of it, and is damaged for releases that cannot finish it', async () => {
      const leveldb = new ClassicLevel<Uint8Array, Uint8Array>(directory, { ...VIEWS, compression: false });
      assert.match(String(await readMarkers(leveldb)), /batch 2 was lost/);
      await leveldb.close();
      engine = await open();
      assert.deepEqual(roundsIn(engine), [2]);
      assert.ok(!existsSync(file));
    });

    it('is damaged when the file of the batch is changed, cut or gone', async () => {
      const good = await readFile(file);
      for (const at of [2, 5, 3_000_000]) {
        await writeFile(file, Buffer.from(good).fill(good.readUInt8(at) ^ 1, at, at + 1));
        await assert.rejects(open(), { code: 'ENGINE_DAMAGED' });
      }
      await truncate(file, 8 + good.readUInt32LE(0));
      await assert.rejects(open(), { code: 'ENGINE_DAMAGED' });
      await rm(file);
      await assert.rejects(open(), { code: 'ENGINE_DAMAGED' });
    });
  });
});
