// Tier: short
import assert from 'node:assert/strict';
import { encodeBulk } from '../src/protocol/encoded-bulk.ts';
import { ok } from '../src/protocol/reply.ts';
import { ReplyWriter } from '../src/protocol/reply-writer.ts';

describe('bulk strings that are encoded in advance', () => {
  const bulk = (text: string) => encodeBulk(Buffer.from(`abc${text}`), 3) ?? assert.fail();
  const encoded = (text: string) => `$${text.length}\r\n${text}\r\n`;

  it('are written in the given order, among other replies and across chunks', () => {
    const writer = new ReplyWriter();
    const texts = Array.from({ length: 300 }, (_, index) => `${index % 10}`.repeat((index * index) % 1_100));
    const bulks = texts.map(bulk);
    const taken: Buffer[] = [];
    let expected = '';
    for (const [index, reply] of bulks.entries()) {
      // Another connection's.
      if (index % 37 === 36) continue;
      writer.write(reply, 2);
      expected += encoded(texts[index] ?? '');
      if (index % 50 === 7) {
        writer.write([ok, null], 2);
        expected += '*2\r\n+OK\r\n$-1\r\n';
      }
      if (index % 20 !== 19) continue;
      const { length } = writer;
      taken.push(writer.take());
      assert.deepEqual([taken.at(-1)?.length, writer.length], [length, 0]);
    }
    assert.equal(Buffer.concat(taken).toString(), expected);
  });

  it('do not hold their chunk in a socket if they are short', () => {
    const writer = new ReplyWriter();
    const reply = bulk('short');
    writer.write(reply, 2);
    assert.notEqual(writer.take().buffer, reply.chunk.buffer);
  });

  it('are not made of large values, or if the skipped bytes would overwrite the previous one', () => {
    assert.equal(encodeBulk(new Uint8Array(9_000), 3), undefined);
    assert.equal(encodeBulk(new Uint8Array(6), 5), undefined);
  });
});
