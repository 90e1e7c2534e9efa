// Tier: short
import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import type { Entry } from '@holdfast/raft';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { Applier, type ApplierPorts } from '../src/state/applier.ts';
import { StateKeeper, type StateKeeperPorts } from '../src/state/state-keeper.ts';

const MEBIBYTE = 1_048_576;

interface Flood {
  /** The size of each entry in the log, and of the data that it changes. */
  readonly loggedBytes: number;
  readonly changedBytes: number;
  /** The times to apply an entry, to write its changes, and to compact after it. */
  readonly costMs: Readonly<Record<'apply' | 'flush' | 'compact', number>>;
}

const slowEntries: Flood = { loggedBytes: 0, changedBytes: MEBIBYTE, costMs: { apply: 101, flush: 50, compact: 70 } };
type Rest = (sliceBytes: number) => Promise<void> | undefined;

/** An applier that never runs out of entries, and a state keeper. They share one simulated thread. */
class FloodedNode {
  readonly clock = new ManualClock();
  readonly memory = { budgetBytes: 256 * MEBIBYTE, dirtyAccessBytes: 0 };
  readonly restores = { isMoving: false };
  readonly history = { isTurnedOff: false };
  readonly conf = { voters: [1] };
  appliedIndex = 0;
  dirtyBytes = 0;
  phase: 'flush' | 'compact' | undefined;
  isDiskHung = false;
  compactions = 0;
  interruptions = 0;
  longestWaitMs = 0;
  readonly #flood: Flood;
  #applyingMs = 0;
  #appliedAtMs = 0;
  #flushedBytes = 0;

  constructor(flood = slowEntries) {
    this.#flood = flood;
    const nowMs = () => this.clock.monotonicMs() + this.#applyingMs;
    // Real timers fire late. Exact ones would poll at the same four points of every throttling window.
    const after = (delayMs: number, run: () => void) => this.clock.after(delayMs + 1, run);
    const clock = { monotonicMs: nowMs, wallMs: nowMs, after };
    const shared = { clock, nowMs, machine: () => this, onFatal: assert.ifError };
    const keeper = new StateKeeper({
      ...shared,
      random: () => 0,
      log: { sizeBytes: () => 0 },
      logKeepBytes: MEBIBYTE,
      engine: { kind: 'memory', checkpoint: async () => false },
      isDiskLow: () => false,
      meters: new Meters(nowMs),
    } as unknown as StateKeeperPorts);
    const applier = new Applier({
      ...shared,
      soon: (run: () => void) => clock.after(3, run),
      isBehind: (sliceMs: number) => keeper.isBehind(sliceMs),
      onApplied: () => keeper.onApplied(flood.loggedBytes, 0),
    } as unknown as ApplierPorts);
    const entry: Entry = { term: 1, index: 1, type: 'EntryNormal', data: new Uint8Array(0) };
    applier.enqueue(new Array(10_000).fill(entry), () => assert.fail('the flood has ended'));
  }

  async runUntil(isDone: () => boolean): Promise<void> {
    while (!isDone()) await this.clock.pass(100);
  }

  apply(): void {
    this.longestWaitMs = Math.max(this.longestWaitMs, this.clock.monotonicMs() - this.#appliedAtMs);
    this.#appliedAtMs = this.clock.monotonicMs();
    this.#applyingMs += this.#flood.costMs.apply;
    this.appliedIndex += 1;
    this.dirtyBytes += this.#flood.changedBytes;
  }

  flushOnlyIf(): void {}

  async flush({ rest }: { rest: Rest }): Promise<void> {
    this.#flushedBytes = this.dirtyBytes;
    await this.#work('flush', rest, () => false);
    this.dirtyBytes -= this.#flushedBytes;
  }

  async compact(rest: Rest, isInterrupted = () => false): Promise<void> {
    if (this.#flood.costMs.compact > 0) await this.#work('compact', rest, isInterrupted);
    if (isInterrupted()) this.interruptions += 1;
    else this.compactions += 1;
  }

  async #work(phase: 'flush' | 'compact', rest: Rest, isInterrupted: () => boolean): Promise<void> {
    const { changedBytes, costMs } = this.#flood;
    this.phase = phase;
    for (let left = this.#flushedBytes; this.isDiskHung || (left > 0 && !isInterrupted()); left -= changedBytes) {
      await new Promise<void>((resolve) => this.clock.after(costMs[phase], resolve));
      if (!this.isDiskHung) await rest(changedBytes);
    }
    this.phase = undefined;
  }
}

describe('a flood of entries that take long to apply', () => {
  it('slows down without stopping, and leaves time for all compaction', async () => {
    const node = new FloodedNode();
    await node.runUntil(() => node.compactions === 3);
    assert.ok(node.longestWaitMs < 1_000, `${node.longestWaitMs} ms`);
    assert.equal(node.interruptions, 0);
  });

  for (const phase of ['flush', 'compact']) {
    it(`continues, with ever fewer unwritten changes, if the session cache is emptied during ${phase}`, async () => {
      const node = new FloodedNode();
      await node.runUntil(() => node.phase === phase);
      node.memory.budgetBytes = 0;
      await node.runUntil(() => node.compactions === 3);
      assert.ok(node.longestWaitMs < 1_000, `${node.longestWaitMs} ms`);
      assert.ok(node.dirtyBytes <= 20 * MEBIBYTE);
    });
  }

  for (const [cache, limit] of [
    [256, 320],
    [0, 160],
  ] as const) {
    it(`stops at ${limit} MiB of changes if the disk hangs, and the cache then has ${cache} MiB`, async () => {
      const node = new FloodedNode();
      node.isDiskHung = true;
      while (node.dirtyBytes < 128 * MEBIBYTE) await node.clock.pass(1);
      node.memory.budgetBytes = cache * MEBIBYTE;
      await node.clock.pass(120_000);
      assert.equal(node.dirtyBytes, limit * MEBIBYTE);
    });
  }
});

for (const [kind, loggedBytes] of Object.entries({ store: 8 * MEBIBYTE, rewrite: 0 })) {
  describe(`a flood of entries that ${kind} large values faster than the disk can write them`, () => {
    const flood = { loggedBytes, changedBytes: 8 * MEBIBYTE, costMs: { apply: 20, flush: 300, compact: 0 } };

    it('advances in step with the checkpoints, at the speed of the disk', async () => {
      const node = new FloodedNode(flood);
      await node.runUntil(() => node.compactions === 10);
      assert.ok(node.longestWaitMs < 1_000, `${node.longestWaitMs} ms`);
      assert.ok(node.appliedIndex * flood.costMs.flush >= 0.9 * node.clock.monotonicMs(), `${node.appliedIndex}`);
    });

    it('waits less on a faster disk', async () => {
      const node = new FloodedNode({ ...flood, costMs: { apply: 5, flush: 60, compact: 0 } });
      await node.runUntil(() => node.compactions === 10);
      assert.ok(node.longestWaitMs < 250, `${node.longestWaitMs} ms`);
    });

    it('slows down without stopping if compaction takes three times as long as a checkpoint', async () => {
      const node = new FloodedNode({ ...flood, costMs: { apply: 20, flush: 80, compact: 240 } });
      await node.runUntil(() => node.compactions === 10);
      assert.ok(node.longestWaitMs < 1_500, `${node.longestWaitMs} ms`);
      assert.equal(node.interruptions, 0);
    });

    it('continues up to the limit on unwritten changes if the disk hangs', async () => {
      const node = new FloodedNode(flood);
      node.isDiskHung = true;
      await node.clock.pass(120_000);
      assert.equal(node.dirtyBytes, 320 * MEBIBYTE);
    });
  });
}
