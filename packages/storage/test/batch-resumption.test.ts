import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { ByteWriter } from '../src/bytes/bytes.ts';
import { markerKey } from '../src/engine/engine-markers.ts';
import { wrapValue } from '../src/engine/engine-values.ts';
import { views } from '../src/engine/level-port.ts';
import { pack } from '../src/envelope/compression.ts';
import { checksum, noCompression, openEngine } from '../src/index.ts';

const header = (first: number, second: number) => new ByteWriter().uint32(first).uint32(second).finish();

function put(number: number): Buffer {
  const key = Uint8Array.of(number);
  const value = wrapValue(key, ...pack(key, noCompression));
  return Buffer.concat([header(1, value.length), key, value]);
}

describe('a batch file that version 0.1.0 left behind', () => {
  const directory = useTemporaryDirectory();
  let file: string;
  let contents: Buffer;
  const open = () => openEngine({ backend: 'disk', directory });

  beforeEach(async () => {
    file = join(directory, 'BATCH');
    await (await open()).close();
    let sum = 0;
    const parts = [put(1), put(2), put(3), Buffer.concat([header(1, 0xffff_ffff), Buffer.of(3), put(4)])];
    contents = Buffer.concat(
      parts.flatMap((part) => {
        sum = checksum(part, sum);
        return [header(part.length, sum), part];
      }),
    );
    await writeFile(file, contents);
    const key = markerKey(Number.MAX_SAFE_INTEGER);
    const leveldb = new ClassicLevel<Uint8Array, Uint8Array>(directory, views);
    await leveldb.put(key, wrapValue(key, new ByteWriter().uint32(1).counter(contents.length).uint32(sum).finish()));
    await leveldb.close();
  });

  it('is completed from the recorded part on, and removed', async () => {
    await (await open()).close();
    assert.ok(!existsSync(file));
    const engine = await open();
    const found = [1, 2, 3, 4].map((number) => engine.get(Uint8Array.of(number))?.[0]);
    await engine.close();
    assert.deepEqual(found, [undefined, 2, undefined, 4]);
  });

  it('is reported as damage when it is changed, truncated or missing', async () => {
    const flipped = [2, 5, 40].map((at) => contents.map((byte, i) => (i === at ? byte ^ 1 : byte)));
    for (const bytes of [...flipped, contents.subarray(0, -1)]) {
      await writeFile(file, bytes);
      await assert.rejects(open(), { code: 'ENGINE_DAMAGED' });
    }
    await rm(file);
    await assert.rejects(open(), { code: 'ENGINE_DAMAGED' });
  });
});
