// Tier: short
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Engine } from '@holdfast/storage';
import { BlockIo } from '@holdfast/tables';

describe('sending a batch of blocks', () => {
  it('waits for the engine only if the batch is large', async () => {
    const engine = { write: () => new Promise(() => {}) } as unknown as Engine;
    const waits = (mebibytes: number): Promise<boolean> => {
      const io = new BlockIo(engine);
      io.append(new Uint8Array(mebibytes * 1_048_576), 0);
      return Promise.race([io.send().then(() => false), setImmediate(true)]);
    };
    assert.deepEqual([await waits(1), await waits(8)], [false, true]);
  });
});
