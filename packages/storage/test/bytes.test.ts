// Tier: short
import assert from 'node:assert/strict';
import { ByteReader, ByteWriter } from '../src/bytes/bytes.ts';

describe('binary layouts', () => {
  it("round-trip wherever the writer's buffer ends", () => {
    for (let length = 0; length < 600; length += 1) {
      const before = new Uint8Array(length).fill(7);
      const writer = new ByteWriter()
        .block(before)
        .uint32(0x01020304)
        .counter(2 ** 40 + length)
        .uint8(9);
      const reader = new ByteReader(writer.finish());
      assert.deepEqual(reader.block(), before);
      assert.deepEqual([reader.uint32(), reader.counter(), reader.uint8()], [0x01020304, 2 ** 40 + length, 9]);
      assert.equal(reader.restBytes, 0);
    }
  });
});
