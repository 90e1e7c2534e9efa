// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { withCode } from '../../../test-kit/src/hosts.ts';
import { CHUNK_BYTES_MAX, FrameQueue } from '../src/frame-queue.ts';
import { FrameReader } from '../src/frame-reader.ts';

function drain(queue: FrameQueue): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (let chunk = queue.take(); chunk !== undefined; chunk = queue.take()) chunks.push(chunk);
  return chunks;
}

function written(frames: readonly (readonly Uint8Array[])[]): FrameQueue {
  const queue = new FrameQueue();
  for (const parts of frames)
    queue.push(
      parts.reduce((sum, part) => sum + part.length, 0),
      parts,
    );
  return queue;
}

/** Splits bytes at the given offsets. */
function cut(bytes: Buffer, offsets: readonly number[]): Uint8Array[] {
  const sorted = [0, ...offsets.map((offset) => offset % (bytes.length + 1)), bytes.length].sort((a, b) => a - b);
  return sorted.slice(1).map((end, at) => bytes.subarray(sorted[at], end));
}

function read(reader: FrameReader, chunks: readonly Uint8Array[]): Buffer[] {
  const frames: Buffer[] = [];
  for (const chunk of chunks) {
    reader.push(chunk);
    for (let frame = reader.next(); frame !== undefined; frame = reader.next()) frames.push(Buffer.from(frame));
  }
  return frames;
}

describe('frames', () => {
  it('arrive unchanged however the stream is split', () => {
    const part = fc.oneof(
      fc.uint8Array({ maxLength: 40 }),
      fc.nat({ max: 300_000 }).map((n) => Buffer.alloc(n, n)),
    );
    fc.assert(
      fc.property(
        fc.array(fc.array(part, { maxLength: 4 }), { maxLength: 8 }),
        fc.array(fc.nat(), { maxLength: 12 }),
        (frames, offsets) => {
          const stream = Buffer.concat(drain(written(frames)));
          const got = read(new FrameReader(2_000_000), cut(stream, offsets));
          const expected = frames.map((parts) => Buffer.concat(parts));
          assert.equal(got.length, expected.length);
          for (const [at, frame] of got.entries()) assert.ok(frame.equals(expected[at] ?? Buffer.alloc(0)));
        },
      ),
      { numRuns: 100 },
    );
  });

  it('that are small share one chunk, and large parts are not copied', () => {
    const large = Buffer.alloc(50_000, 1);
    const small = Buffer.alloc(600, 2);
    const chunks = drain(written([[small], [small, small], [small, large, small], [small]]));
    assert.equal(chunks.length, 3);
    assert.equal(chunks[1]?.buffer, large.buffer);
  });

  it('are written in chunks of bounded size', () => {
    const queue = written([[Buffer.alloc(1_000_000)], ...Array.from({ length: 2_000 }, () => [Buffer.alloc(900)])]);
    assert.equal(queue.byteLength, 1_000_004 + 2_000 * 904);
    assert.ok(drain(queue).every(({ length }) => length <= CHUNK_BYTES_MAX));
    assert.equal(queue.byteLength, 0);
  });

  it('within one chunk are views of it', () => {
    const reader = new FrameReader(100);
    const chunk = Buffer.from([0, 0, 0, 2, 7, 8]);
    reader.push(chunk);
    assert.equal(reader.next()?.buffer, chunk.buffer);
  });

  it('over the limit are refused by their length alone', () => {
    const reader = new FrameReader(1_000);
    reader.push(Buffer.from([0, 0, 3]));
    assert.equal(reader.next(), undefined);
    reader.push(Buffer.from([0xe9]));
    assert.throws(() => reader.next(), withCode('FRAME_TOO_LARGE'));
  });

  it('that are large leave less than half their size as garbage', () => {
    const reader = new FrameReader(64 * 1_048_576);
    const chunk = Buffer.alloc(65_536);
    const buffers = new Set<number>();
    read(reader, [Buffer.from([0, 160, 0, 0])]);
    while (read(reader, [chunk]).length === 0) buffers.add(reader.partialBytes);
    assert.ok([...buffers].reduce((sum, sizeBytes) => sum + sizeBytes) < 1.5 * 160 * chunk.length);
  });

  it('with a false length take no memory before their bytes arrive', () => {
    // So many that garbage of other tests, if it is collected meanwhile, cannot hide what they take.
    const readers = Array.from({ length: 5_000 }, () => new FrameReader(64 * 1_048_576));
    const before = process.memoryUsage().arrayBuffers;
    for (const reader of readers) read(reader, [Buffer.from([3, 0, 0, 0]), Buffer.alloc(10)]);
    assert.ok(process.memoryUsage().arrayBuffers - before < 32 * 1_048_576);
  });
});
