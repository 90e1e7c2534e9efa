import type { Pacer } from '../pacer.ts';
import { MergeCursor } from './merge-cursor.ts';
import { RunCursor } from './run-cursor.ts';
import { Run, type RunSet } from './run-set.ts';
import { RunWriter } from './run-writer.ts';

/**
 * Compaction starts when deleted or replaced rows exceed this share of the stored bytes. Under load it waits for half,
 * so that it frees more bytes than it copies.
 */
const deadShareMax = { busy: 0.5, idle: 0.2 } as const;

interface Merge {
  readonly inputs: readonly Run[];
  readonly output: Run;
}

export interface CompactionStep {
  readonly isIdle: boolean;
  readonly isInterrupted: () => boolean;
  readonly pacer: Pacer;
}

/**
 * Merges runs (sorted sequences of rows), to bound their number and the space of deleted or replaced rows. Compaction
 * is size-tiered. A merge moves live rows in key order and can stop after any of them. It has no durable state: after a
 * restart its inputs and output are ordinary runs.
 */
export class Compactor {
  readonly #set: RunSet;
  #merges: Merge[] = [];

  constructor(set: RunSet) {
    this.#set = set;
  }

  get liveBytes(): number {
    return liveBytesOf(this.#set.runs);
  }

  hasWork(isIdle: boolean): boolean {
    return this.#merges.length > 0 || this.#chooseInputs(isIdle) !== undefined;
  }

  /** Moves about `budgetBytes` of rows. Small merges go first, so that a large one does not let new runs pile up. */
  async step(budgetBytes: number, step: CompactionStep): Promise<void> {
    for (let inputs = this.#chooseInputs(step.isIdle); inputs !== undefined; inputs = this.#chooseInputs(step.isIdle)) {
      const output = new Run();
      for (const run of [...inputs, output]) run.isCompacting = true;
      this.#merges.push({ inputs, output });
    }
    let leftBytes = budgetBytes;
    for (const merge of this.#merges.toSorted((left, right) => liveBytesOf(left.inputs) - liveBytesOf(right.inputs))) {
      leftBytes -= await this.#move(merge, leftBytes, step);
      if (liveBytesOf(merge.inputs) > 0) return;
      merge.output.isCompacting = false;
      this.#merges = this.#merges.filter((other) => other !== merge);
      if (leftBytes <= 0) return;
    }
  }

  async #move(
    { inputs, output }: Merge,
    budgetBytes: number,
    { pacer, isInterrupted }: CompactionStep,
  ): Promise<number> {
    const cursor = new MergeCursor(inputs.map((run) => new RunCursor(run.view, pacer)));
    const writer = new RunWriter(this.#set, pacer, output);
    for (let row = cursor.next(); row !== undefined && writer.writtenBytes < budgetBytes; row = cursor.next()) {
      if (!writer.add(row)) continue;
      await writer.catchUp();
      if (isInterrupted()) break;
    }
    await writer.endSegment();
    return writer.writtenBytes;
  }

  #chooseInputs(isIdle: boolean): Run[] | undefined {
    const { mergeWidth } = this.#set;
    const { segmentBytes } = this.#set.io.options;
    const runs = this.#set.runs.filter((run) => !run.isCompacting);
    const tiers: Run[][] = [];
    for (const run of runs) {
      const tier = Math.floor(Math.log2(Math.max(1, (64 * run.liveBytes) / segmentBytes)) / Math.log2(mergeWidth));
      tiers[tier] ??= [];
      if (tiers[tier].push(run) >= mergeWidth) return tiers[tier];
    }
    const shareMax = isIdle ? deadShareMax.idle : deadShareMax.busy;
    const sizeBytes = runs.reduce((sum, run) => sum + run.sizeBytes, 0);
    if (sizeBytes - liveBytesOf(runs) <= shareMax * sizeBytes + segmentBytes / 16) return undefined;
    return runs.filter((run) => run.sizeBytes - run.liveBytes > shareMax * run.sizeBytes);
  }
}

function liveBytesOf(runs: readonly Run[]): number {
  return runs.reduce((sum, run) => sum + run.liveBytes, 0);
}
