// Tier: short
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { ValuePacker } from '../src/engine/value-packer.ts';
import { pack } from '../src/envelope/compression.ts';
import { type EngineWrite, openEngine } from '../src/index.ts';

const text = (sizeBytes: number) => Buffer.from(randomBytes(sizeBytes / 2).toString('hex'));

describe('compression in a worker thread', () => {
  for (const codec of ['brotli', 'deflate'] as const) {
    it(`gives the bytes that ${codec} gives on the event loop, and lets the loop run meanwhile`, async () => {
      const compression = { codec, thresholdBytes: 1_024, offThread: true };
      const packer = new ValuePacker(compression);
      const values = [text(8_000), randomBytes(8_000), text(300_000), text(2 * 1_048_576)];
      for (const [i, value] of values.entries()) assert.ok(!packer.isFull && packer.add(Uint8Array.of(i), value));
      assert.ok(packer.isFull);
      const packed: Buffer[] = [];
      const drained = packer.drain((_, parts) => packed.push(Buffer.concat(parts)));
      await Promise.resolve();
      assert.equal(packed.length, 0);
      await drained;
      await packer.close();
      const expected = values.map((value) => Buffer.concat(pack(value, compression)));
      assert.deepEqual(packed, expected);
    });
  }

  it('keeps the order of a batch whose values share a buffer', async () => {
    await using scratch = await temporaryDirectory();
    const compression = { codec: 'brotli', thresholdBytes: 1_024, offThread: true } as const;
    const engine = await openEngine({ backend: 'disk', directory: scratch.path, compression });
    const expected = new Map<number, Uint8Array | undefined>();
    function* batch(): Generator<EngineWrite> {
      const buffer = new Uint8Array(8_000);
      for (let i = 0; i < 400; i += 1) {
        const key = Uint8Array.of(1, i % 7 === 0 ? (i - 1) % 150 : i % 150);
        const value = i % 70 === 0 ? undefined : buffer.fill(i).subarray(0, i % 91 === 0 ? 100 : 8_000);
        expected.set(key[1] as number, value?.slice());
        yield value === undefined ? { type: 'del', key } : { type: 'put', key, value };
      }
    }
    try {
      await engine.write(batch());
      for (const [key, value] of expected) {
        const stored = engine.get(Uint8Array.of(1, key));
        assert.deepEqual(stored && new Uint8Array(stored), value);
      }
    } finally {
      await engine.close();
    }
  });
});
