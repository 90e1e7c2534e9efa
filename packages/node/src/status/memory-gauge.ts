/** Measures the memory of this process for the budget, and keeps its garbage small. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { MemoryGauge } from '@holdfast/frontend';
import { anonymousMemoryBytes, residentMemoryBytes } from './process-gauges.ts';

/** V8 lets 64 MiB of dead buffers and a multiple of the live heap accumulate, whatever the limit of the container. */
const GARBAGE_SHARE = 1 / 16;
/** Below this share of the limit, V8's own schedule is good enough. */
const COLLECT_FROM = 0.5;

type Collect = (options?: { readonly type: 'minor' }) => void;

export function processMemoryGauge(limitBytes: number): MemoryGauge {
  setFlagsFromString('--expose-gc');
  const collect: Collect = runInNewContext('gc');
  /** The least that was allocated since the last full collection. */
  let liveBytes = 0;
  const collectGarbage = (): void => {
    collect();
    liveBytes = allocatedBytes();
  };
  const hasMuchGarbage = (share: number): boolean => {
    const sizeBytes = allocatedBytes();
    liveBytes = Math.min(liveBytes, sizeBytes);
    return sizeBytes - liveBytes > share * limitBytes;
  };
  // A full heap ends the process too, however much other memory is free.
  const orHeapShare = (sizeBytes: number): number => {
    const heap = getHeapStatistics();
    return Math.max(sizeBytes, Math.floor((limitBytes * heap.used_heap_size) / heap.heap_size_limit));
  };
  return {
    collectGarbage,
    allocatedBytes: () => orHeapShare(allocatedBytes()),
    usedBytes() {
      const sizeBytes = anonymousMemoryBytes() ?? residentMemoryBytes();
      if (hasMuchGarbage(GARBAGE_SHARE) && sizeBytes > COLLECT_FROM * limitBytes) {
        collect({ type: 'minor' });
        if (hasMuchGarbage(GARBAGE_SHARE / 2)) collectGarbage();
      }
      return orHeapShare(sizeBytes);
    },
  };
}

function allocatedBytes(): number {
  const heap = getHeapStatistics();
  return heap.used_heap_size + heap.external_memory;
}
