import assert from 'node:assert/strict';
import { closeSync, openSync, readSync, writeSync } from 'node:fs';
import { mkdtemp, readdir, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { VIEWS } from '../src/engine/level-port.ts';
import { noCompression } from '../src/envelope/compression.ts';
import { type EngineWrite, openEngine } from '../src/index.ts';
import { keyOf } from './large-batch.ts';

const MIB = 1_048_576;
/** Of values of 1 MiB, each a part by itself. Progress is noted behind 48 of them. */
const numbers = Array.from({ length: 53 }, (_, number) => number);
const contentOf = (number: number) => Buffer.alloc(MIB, number);

describe('a large batch that broke off behind a note of its progress', function () {
  this.timeout(60_000);
  let directory: string;
  const openHere = () => openEngine({ backend: 'disk', directory, compression: noCompression });
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'holdfast-engine-'));
  });
  after(() => rm(directory, { recursive: true }));

  /** The file of the batch cannot be read beyond 50 parts while this is so. Twice is as never. */
  function flipBit(): void {
    const [file, byte, at] = [openSync(join(directory, 'BATCH'), 'r+'), Buffer.alloc(1), 50.5 * MIB];
    assert.equal(readSync(file, byte, 0, 1, at), 1);
    writeSync(file, Buffer.of(byte.readUInt8() ^ 1), 0, 1, at);
    closeSync(file);
  }

  function* breaking(): Generator<EngineWrite> {
    for (const number of numbers) yield { type: 'put', key: keyOf(number), value: contentOf(number) };
    flipBit();
  }

  it('goes on with the very next part, though a power cut took all that was written since', async () => {
    const broken = await openHere();
    await assert.rejects(broken.write(breaking()), /BATCH is invalid/);
    await broken.close();
    flipBit();
    for (const name of await readdir(directory)) if (name.endsWith('.log')) await truncate(join(directory, name));

    const leveldb = new ClassicLevel<Uint8Array, Uint8Array>(directory, { ...VIEWS, compression: false });
    assert.deepEqual(await leveldb.hasMany([keyOf(47), keyOf(48)]), [true, false]);
    // It would come back if a part before the note were written again.
    await leveldb.del(keyOf(47));
    await leveldb.close();

    const engine = await openHere();
    const missing = numbers.filter((number) => !contentOf(number).equals(engine.get(keyOf(number)) ?? Buffer.of()));
    await engine.close();
    assert.deepEqual(missing, [47]);
    assert.ok(!(await readdir(directory)).includes('BATCH'));
  });
});
