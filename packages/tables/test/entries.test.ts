import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Entries, marks, type View } from '../src/memory/entries.ts';
import { type Address, Heap } from '../src/memory/heap.ts';
import { murmur3 } from '../src/murmur3.ts';

const utf8Copy = (text: string): Uint8Array => new TextEncoder().encode(text);
const hashId = (id: string): number => murmur3(utf8Copy(id), Buffer.byteLength(id), 0);

/** Entries that change, and what a view of them has to show. */
class Shown {
  readonly entries: Entries;
  readonly model = new Map<string, string>();
  readonly views: { readonly view: View; readonly seen: ReadonlyMap<Address, string> }[] = [];

  constructor(memoryBytes: number, onMoved: (from: Address, to: Address) => void = () => {}) {
    this.entries = new Entries({ memoryBytes, changedBytes: () => 0, onMoved });
  }

  find(key: string): Address {
    const bytes = utf8Copy(key);
    return this.entries.find(hashId(key), new DataView(bytes.buffer, bytes.byteOffset), bytes.length);
  }

  valueAt(address: Address): string {
    const start = this.entries.valueAt(address);
    const bytes = this.entries.slabOf(address).bytes.subarray(start, start + this.entries.valueBytesOf(address));
    return Buffer.from(bytes).toString('latin1');
  }

  put(key: string, value: string): void {
    const old = this.find(key);
    const bytes = utf8Copy(key);
    const address = this.entries.make(hashId(key), bytes, bytes.length, value.length);
    this.entries.slabOf(address).bytes.set(Buffer.from(value, 'latin1'), this.entries.valueAt(address));
    // As if the engine did not have it.
    this.entries.mark(address, marks.changed);
    if (old === 0) this.entries.add(address);
    else this.entries.replace(old, address);
    this.model.set(key, value);
  }

  remove(key: string): void {
    const address = this.find(key);
    if (address !== 0) this.entries.remove(address);
    this.model.delete(key);
  }

  open(): void {
    const seen = new Map([...this.model].map(([key, value]) => [this.find(key), value]));
    this.views.push({ view: this.entries.openView(), seen });
  }

  close(number: number): void {
    const [closed] = this.views.splice(number % Math.max(1, this.views.length), 1);
    if (closed !== undefined) this.entries.closeView(closed.view);
  }

  check(): void {
    for (const [key, value] of this.model) assert.equal(this.valueAt(this.find(key)), value);
    for (const { seen } of this.views) {
      for (const [address, value] of seen) assert.equal(this.valueAt(address), value);
    }
  }
}

const keys = Array.from({ length: 40 }, (_, i) => `key ${i}`);
const step = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      do: fc.constant('put' as const),
      key: fc.constantFrom(...keys),
      size: fc.integer({ min: 0, max: 3_000 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('remove' as const), key: fc.constantFrom(...keys) }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constantFrom('tidy' as const, 'open' as const, 'close' as const) }) },
);

describe('entries in memory', () => {
  it('hold the latest values, while views see those from their start', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
        const shown = new Shown(1e9);
        for (const [i, one] of steps.entries()) {
          if (one.do === 'put') shown.put(one.key, String.fromCharCode(i % 256).repeat(one.size));
          else if (one.do === 'remove') shown.remove(one.key);
          else if (one.do === 'tidy') shown.entries.freeMemory();
          else if (one.do === 'open') shown.open();
          else shown.close(i);
          shown.check();
        }
      }),
      { numRuns: 150 },
    );
  });

  it('find each of many, and forget those that are gone', () => {
    const shown = new Shown(1e9);
    for (let i = 0; i < 50_000; i += 1) shown.put(`id ${i}`, `${i}`);
    for (let i = 0; i < 50_000; i += 2) shown.remove(`id ${i}`);
    for (let i = 0; i < 50_000; i += 1) {
      const address = shown.find(`id ${i}`);
      assert.equal(address === 0 ? undefined : shown.valueAt(address), i % 2 === 0 ? undefined : `${i}`);
    }
  });

  it('evict only what the engine has stored, once over budget', () => {
    const shown = new Shown(1_000_000);
    for (let i = 0; i < 4_000; i += 1) shown.put(`id ${i}`, 'x'.repeat(900));
    for (let i = 0; i < 200; i += 1) shown.entries.freeMemory();
    assert.ok(shown.entries.heap.usedBytes > 3_500_000);
    for (let i = 0; i < 3_900; i += 1) shown.entries.mark(shown.find(`id ${i}`), marks.changed, false);
    for (let i = 0; i < 200; i += 1) shown.entries.freeMemory();
    assert.ok(shown.entries.heap.usedBytes <= 1_000_000);
    for (let i = 3_900; i < 4_000; i += 1) assert.notEqual(shown.find(`id ${i}`), 0);
  });

  it('never reuse retired memory, and hold none of it after its last entry', () => {
    const shown = new Shown(Number.POSITIVE_INFINITY);
    const { entries } = shown;
    const putAll = () => Array.from({ length: 20_000 }, (_, i) => shown.put(`id ${i}`, `${i}`.padEnd(900)));
    const buffers = () => new Set([...shown.model.keys()].map((key) => entries.slabOf(shown.find(key)).bytes.buffer));
    putAll();
    const [retired, heldBytes] = [buffers(), entries.heap.heldBytes];
    entries.heap.retire();
    assert.equal(entries.heap.retiredBytes, entries.heap.usedBytes);
    for (let round = 0; round < 2; round += 1) {
      putAll();
      entries.freeMemory();
    }
    shown.check();
    assert.equal(entries.heap.retiredBytes, 0);
    assert.ok(entries.heap.heldBytes < 1.1 * heldBytes);
    assert.ok([...buffers()].every((buffer) => !retired.has(buffer)));
  });

  it('stay near their budget when every one of them was used recently', () => {
    const memoryBytes = 32_000_000;
    const shown = new Shown(memoryBytes);
    let peakBytes = 0;
    for (let i = 0; i < 80_000; i += 1) {
      shown.put(`id ${i}`, 'x'.repeat(600));
      shown.entries.mark(shown.find(`id ${i}`), marks.changed, false);
      if (i % 100 === 0) shown.entries.freeMemory();
      peakBytes = Math.max(peakBytes, shown.entries.heap.heldBytes);
    }
    assert.ok(peakBytes < 1.06 * memoryBytes, `${peakBytes} bytes`);
  });

  it('stay near their budget when large values follow many small ones', () => {
    const memoryBytes = 8_000_000;
    const shown = new Shown(memoryBytes);
    const load = (key: string, value: string): void => {
      shown.put(key, value);
      shown.entries.mark(shown.find(key), marks.changed, false);
      shown.entries.freeMemory();
      assert.ok(shown.entries.heap.usedBytes < 2 * memoryBytes, `${shown.entries.heap.usedBytes} bytes after ${key}`);
    };
    for (let i = 0; i < 20_000; i += 1) load(`small ${i}`, 'x'.repeat(400));
    const large = 'x'.repeat(500_000);
    for (let i = 0; i < 100; i += 1) load(`large ${i}`, large);
  });

  it('give memory back when sizes have drifted', () => {
    const shown = new Shown(1e9);
    const count = 60_000;
    for (let i = 0; i < count; i += 1) shown.put(`id ${i}`, 'x'.repeat(900));
    // One of each slab stays as large as it was.
    for (let i = 0; i < count; i += 1) if (i % 200 !== 0) shown.put(`id ${i}`, 'y');
    for (let i = 0; i < 2_000; i += 1) shown.entries.freeMemory();
    for (let i = 0; i < count; i += 1)
      assert.equal(shown.valueAt(shown.find(`id ${i}`)).length, i % 200 === 0 ? 900 : 1);
    const spareBytes = shown.entries.heap.heldBytes - shown.entries.heap.usedBytes;
    assert.ok(spareBytes < 34_000_000, `${spareBytes} bytes of nothing`);
  });

  it('keep their new address when they are written during a move', () => {
    const moved: Address[] = [];
    const shown = new Shown(1e9, (_, to) => moved.push(to));
    const large = (i: number) => String.fromCharCode(i % 256).repeat(30_000);
    for (let i = 0; i < 2_400; i += 1) shown.put(`id ${i}`, large(i));
    for (let i = 0; i < 2_400; i += 1) if (i % 8 !== 0) shown.remove(`id ${i}`);
    shown.open();
    for (let i = 0; moved.length === 0 && i < 100; i += 1) shown.entries.freeMemory();
    const count = moved.length;
    const starts = () => moved.slice(0, count).map((address) => shown.valueAt(address).slice(0, 9));
    const before = starts();
    assert.ok(count > 0);
    for (let i = 0; i < 2_400; i += 8) shown.put(`id ${i}`, 'changed');
    for (let i = 0; i < 100; i += 1) {
      shown.entries.freeMemory();
      shown.put(`new ${i}`, large(i));
    }
    assert.deepEqual(starts(), before);
  });

  it('that are in use stay while a view is open, although retired ones take memory until it closes', () => {
    const shown = new Shown(1_000_000);
    for (let i = 0; i < 2_000; i += 1) {
      shown.put(`id ${i}`, 'x'.repeat(900));
      shown.entries.mark(shown.find(`id ${i}`), marks.changed, false);
    }
    shown.open();
    for (let i = 0; i < 200; i += 1) shown.entries.freeMemory();
    const left = [...shown.model.keys()].filter((key) => shown.find(key) !== 0).length;
    assert.ok(left > 700 && left < 1_100, `${left} are left`);
  });
});

describe('a heap', () => {
  it('releases a slab that is already empty when defragmentation selects it', () => {
    const heap = new Heap();
    // These fill four slabs of 4, 8, 16 and 32 slots.
    const addresses = Array.from({ length: 60 }, () => heap.allocate(1_024));
    for (const address of addresses.splice(28)) heap.free(address);
    for (const address of addresses) if (heap.offsetOf(address) > 0) heap.free(address);
    assert.equal(heap.heldBytes, 60 * 1_024);
    heap.closeSparse();
    assert.equal(heap.heldBytes, 28 * 1_024);
  });

  it('allocates slots that do not overlap, whatever their sizes', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 300_000 }), { maxLength: 60 }), (sizes) => {
        const heap = new Heap();
        const addresses = sizes.map((size, i) => {
          const address = heap.allocate(size);
          heap.slabOf(address).bytes.fill(i, heap.offsetOf(address), heap.offsetOf(address) + size);
          return address;
        });
        for (const [i, address] of addresses.entries()) {
          const start = heap.offsetOf(address);
          const bytes = heap.slabOf(address).bytes.subarray(start, start + (sizes[i] ?? 0));
          assert.equal(bytes.length, sizes[i]);
          assert.ok(bytes.every((byte) => byte === i));
        }
        for (const address of addresses) heap.free(address);
        assert.equal(heap.usedBytes, 0);
      }),
      { numRuns: 50 },
    );
  });
});
