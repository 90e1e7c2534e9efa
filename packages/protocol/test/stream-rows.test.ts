// Tier: short
import assert from 'node:assert/strict';
import { checkStreamRow, decodeStreamRow, encodeStreamRow, streamRowName, streamSection } from '../src/index.ts';

describe('the row of a stream entry', () => {
  it('keeps text and bytes at each length and count where their format changes', () => {
    const lengths = [0, 31, 32, 255, 256, 65_535, 65_536];
    const entries = [
      lengths.flatMap((length) => [Buffer.alloc(length, 'a'), Buffer.alloc(length, 0xff)]),
      ...[16, 65_536].map((count) => new Array<Buffer>(count).fill(Buffer.from('\ufeff'))),
    ];
    for (const fields of entries) {
      const row = { type: 'entry', id: 1n, fields } as const;
      const member = encodeStreamRow(row);
      assert.equal(checkStreamRow(member), 'entry');
      assert.deepEqual(decodeStreamRow(member), row);
    }
  });

  it('is refused alike by the check and the decoder if it is malformed', () => {
    const name = streamRowName(streamSection('entry'), 1n);
    const values = ['', '90', '91a0', '92a0', '92a001', '92a090', '92a0a1ff', '92a0a0a0a0', 'cda0a0', '81a0a0'];
    const members = values.map((hex) => ({ name, value: Buffer.from(hex, 'hex') }));
    members.push({ name: name.subarray(0, -1), value: Buffer.from('92a0a0', 'hex') });
    for (const member of members)
      for (const read of [checkStreamRow, decodeStreamRow]) assert.throws(() => read(member), /malformed/);
  });
});
