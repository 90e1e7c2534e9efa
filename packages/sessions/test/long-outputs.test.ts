// Tier: short
import assert from 'node:assert/strict';
import type { EffectsResult } from '@holdfast/protocol';
import { LongOutputs } from '../src/clients/long-outputs.ts';
import type { Reply } from '../src/index.ts';

const MEBIBYTE = 1_048_576;

function applied(output: Uint8Array | null): Reply {
  return { ok: true, operation: 'effects', answer: { outcome: 'applied', output } };
}

describe('the cache of long Redis replies', () => {
  let outputs: LongOutputs;

  beforeEach(() => {
    outputs = new LongOutputs();
  });

  function outputOf(client: string, sequence: number): Uint8Array | null {
    const reply = outputs.complete(client, sequence, applied(null));
    return reply.ok ? (reply.answer as EffectsResult).output : assert.fail();
  }

  it('gives a duplicate a copy of its own output', () => {
    const entry = new Uint8Array(2_000).fill(7);
    outputs.add('a', 1, applied(entry.subarray(0, 513)), 0);
    entry.fill(0);
    assert.deepEqual([outputOf('a', 1), outputOf('a', 2), outputOf('b', 1)], [new Uint8Array(513).fill(7), null, null]);
  });

  it('keeps an output while any number of acknowledged ones pass', () => {
    const reply = applied(new Uint8Array(MEBIBYTE));
    outputs.add('waiting', 1, reply, 0);
    for (let sequence = 1; sequence <= 100; sequence += 1) {
      outputs.acknowledge('busy', sequence);
      outputs.add('busy', sequence, reply, 0);
    }
    const lengths = [outputOf('waiting', 1), outputOf('busy', 99), outputOf('busy', 100)].map((kept) => kept?.length);
    assert.deepEqual(lengths, [MEBIBYTE, undefined, MEBIBYTE]);
  });

  it('drops the oldest outputs beyond 16 MiB, and keeps none over 9 MiB', () => {
    const sequences = Array.from({ length: 20 }, (_, at) => at + 1);
    for (const sequence of sequences) outputs.add('a', sequence, applied(new Uint8Array(MEBIBYTE)), 0);
    outputs.add('a', 21, applied(new Uint8Array(9 * MEBIBYTE + 1)), 0);
    const kept = [...sequences, 21].filter((sequence) => outputOf('a', sequence) !== null);
    assert.deepEqual(kept, sequences.slice(5));
  });

  it('keeps the longest value, at the expense of other large outputs', () => {
    const sizes = [600, 8 * MEBIBYTE + 32, 8 * MEBIBYTE + 32];
    for (const [at, size] of sizes.entries()) outputs.add('a', at + 1, applied(new Uint8Array(size)), 0);
    const lengths = sizes.map((_, at) => outputOf('a', at + 1)?.length);
    assert.deepEqual(lengths, [600, undefined, sizes[2]]);
  });

  it('drops an output after 30 seconds', () => {
    outputs.add('a', 1, applied(new Uint8Array(600)), 0);
    outputs.add('a', 2, applied(new Uint8Array(600)), 1);
    outputs.expire(30_000);
    assert.deepEqual([outputOf('a', 1), outputOf('a', 2)?.length], [null, 600]);
  });
});
