// Tier: short
import assert from 'node:assert/strict';
import { MemoryMeter } from '@holdfast/monitoring';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { MemoryBudget } from '../src/resources/memory-budget.ts';

const LIMIT = 16_000;

describe('the memory budget', () => {
  let clock: ManualClock;
  let meter: MemoryMeter;
  let budget: MemoryBudget;
  let memory: { liveBytes: number; garbageBytes: number; retainedBytes: number };
  let logged: string[];
  let destroyed: string[];

  beforeEach(() => {
    clock = new ManualClock();
    meter = new MemoryMeter();
    memory = { liveBytes: 0, garbageBytes: 0, retainedBytes: 0 };
    logged = [];
    destroyed = [];
    const gauge = {
      usedBytes: () => Math.max(memory.retainedBytes, memory.liveBytes + memory.garbageBytes),
      allocatedBytes: () => memory.liveBytes + memory.garbageBytes,
      collectGarbage: () => {
        memory.garbageBytes = 0;
      },
    };
    budget = new MemoryBudget({
      clock,
      meter,
      log: (level, message) => level !== 'debug' && logged.push(message),
      limit: { sizeBytes: LIMIT, gauge },
    });
    budget.start();
  });
  afterEach(() => {
    budget.stop();
    assert.equal(clock.pending, 0);
  });

  function connect(address: string, bufferBytes: number): void {
    budget.addClient({ listener: 'redis', address, bufferBytes, destroy: () => destroyed.push(address) });
  }

  async function use(share: number, durationMs = 500): Promise<void> {
    memory.liveBytes = share * LIMIT;
    await clock.pass(durationMs);
  }

  it('halves the caches down to a sixteenth, and doubles them while they fit', async () => {
    const sizes: number[] = [];
    budget.addCache({ sizeBytes: 0, resize: (sizeBytes) => sizes.push(sizeBytes) }, 3_200);
    await use(0.76, 60_000);
    assert.deepEqual([meter.step, meter.cacheShrinks], ['shrinking-caches', 4]);
    await use(0.55, 60_000);
    assert.deepEqual(sizes, [3_200, 1_600, 800, 400, 200, 400, 800, 1_600]);
    await use(0.4, 60_000);
    assert.deepEqual([meter.step, sizes.at(-1)], ['ok', 3_200]);
  });

  it('leaves clients alone while there is memory for their buffers', async () => {
    connect('large', 4_000);
    await use(0.45);
    assert.deepEqual([meter.step, meter.clientBytes, destroyed], ['ok', 4_000, []]);
  });

  it('shrinks caches, then disconnects only the largest clients, without waiting for its timer', () => {
    for (const bufferBytes of [10, 1_500, 2_000, 500]) connect(String(bufferBytes), bufferBytes);
    memory.liveBytes = 0.84 * LIMIT;
    budget.allocated(LIMIT / 128);
    assert.deepEqual(destroyed, ['2000', '1500']);
    assert.deepEqual([meter.step, meter.disconnectedClients, budget.isExhausted], ['disconnecting-clients', 2, false]);
    assert.deepEqual(logged, [
      'memory is low: shrank the caches',
      'memory is low: disconnected the client with the largest buffers',
    ]);
  });

  it('refuses writes from 85% until 80%, and keeps clients with small buffers', async () => {
    connect('reader', 240);
    await use(0.84);
    assert.equal(budget.isExhausted, false);
    await use(0.99);
    await use(0.81);
    assert.deepEqual([budget.isExhausted, meter.step, meter.writeRefusals], [true, 'refusing-writes', 1]);
    await use(0.79);
    assert.deepEqual([budget.isExhausted, destroyed], [false, []]);
    assert.equal(logged.at(-1), 'memory is available again: accepting writes');
  });

  it('does not say in a proxy that it refuses writes', async () => {
    const gauge = { usedBytes: () => 0.9 * LIMIT, collectGarbage() {} };
    const log = (level: string, message: string) => level === 'error' && logged.push(message);
    const own = new MemoryBudget({
      clock,
      meter: new MemoryMeter(),
      log,
      limit: { sizeBytes: LIMIT, gauge },
      isProxy: true,
    });
    own.start();
    await clock.pass(1_000);
    own.stop();
    assert.deepEqual(logged, ['memory is exhausted: raise --max-memory']);
  });

  it('lets clients hold a sixteenth while it refuses writes, and a quarter of that from 88%', async () => {
    connect('reader', 900);
    await use(0.87);
    assert.deepEqual([budget.isExhausted, destroyed], [true, []]);
    await use(0.89);
    assert.deepEqual(destroyed, ['reader']);
  });

  it('takes its steps earlier by a reserve', async () => {
    budget.reserve(LIMIT / 4);
    await use(0.57);
    assert.equal(meter.step, 'shrinking-caches');
    await use(0.63);
    assert.equal(budget.isExhausted, false);
    await use(0.64);
    assert.equal(budget.isExhausted, true);
  });

  describe('when the allocator keeps freed memory', () => {
    beforeEach(async () => {
      memory.retainedBytes = 0.93 * LIMIT;
      await use(0.9);
      await use(0.3, 5_000);
      assert.equal(budget.isExhausted, true, 'the memory may still be returned');
      await use(0.3, 6_000);
    });

    it('accepts writes again, until they have used that memory up', async () => {
      assert.equal(budget.isExhausted, false);
      await use(0.69, 60_000);
      assert.deepEqual([budget.isExhausted, meter.writeRefusals], [false, 1]);
      await use(0.71, 60_000);
      assert.equal(budget.isExhausted, true);
      await use(0.59);
      assert.equal(budget.isExhausted, false);
    });

    it('refuses them for as long as the process is larger than it was', async () => {
      memory.retainedBytes = 0.95 * LIMIT;
      await use(0.3, 60_000);
      assert.equal(budget.isExhausted, true);
      memory.retainedBytes = 0.93 * LIMIT;
      await use(0.3);
      assert.equal(budget.isExhausted, false);
    });

    it('refuses from 85% again once that memory has been returned', async () => {
      memory.retainedBytes = 0;
      await use(0.3);
      memory.retainedBytes = 0.86 * LIMIT;
      await use(0.3);
      assert.equal(budget.isExhausted, true);
    });
  });

  it('takes no step because of garbage', async () => {
    memory.garbageBytes = 0.5 * LIMIT;
    await use(0.4);
    assert.deepEqual([meter.step, logged], ['ok', []]);
  });
});
