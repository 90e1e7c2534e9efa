/**
 * Measures this process's memory use, and forces garbage collections to keep it below the memory limit. Near the limit,
 * each measurement estimates garbage as the growth of V8's allocations since the last full collection. Too much garbage
 * triggers a minor collection, then a full one if that did not suffice. The shares below are fractions of the memory
 * limit.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { MemoryGauge } from '@holdfast/frontend';
import { mapLargeBuffers, releaseFreeMemory } from '../libc.ts';
import { oldGenerationLimitBytes } from './memory-limits.ts';
import { anonymousMemoryBytes, residentMemoryBytes } from './process-gauges.ts';

/**
 * More garbage than this share of the memory limit forces a collection. V8 alone ignores the container's limit: it
 * allows 64 MiB of dead buffers, and lets the heap grow to a multiple of its live size.
 */
const GARBAGE_SHARE = 1 / 16;
/**
 * A higher garbage limit, used while resident memory has grown by at most `GROWTH_SHARE` since the last full
 * collection. The garbage then occupies pages that the process already had, so it does little harm.
 */
const REUSING_GARBAGE_SHARE = 1 / 8;
const GROWTH_SHARE = 1 / 128;
/** While memory use is below this share of the limit, V8's own collections suffice and none is forced. */
const COLLECT_FROM = 0.5;
/**
 * While memory use is below this share of the limit, forced collections are rate-limited. Large replies could otherwise
 * force one in every event loop iteration.
 */
const URGENT_FROM = 0.75;
/** While memory use is above this share of the limit, the garbage limit is half of `GARBAGE_SHARE`. */
const CRITICAL_FROM = 0.88;
/** When rate-limited, a forced collection is followed by a pause of this many times its duration. */
const COLLECTION_PAUSE_FACTOR = 20;
/** With a memory limit below this, large buffers use mmap, which returns freed memory at once but costs page faults. */
const SMALL_LIMIT_BYTES = 1_024 * 1_048_576;
/** How often malloc's free pages are returned to the system. Each thread's arena would otherwise stay at its peak. */
const RELEASE_INTERVAL_MS = 5_000;
/** A process larger than this skips the periodic release, which blocks the event loop for about 0.15 ms per MiB. */
const PERIODIC_RELEASE_BYTES_MAX = 512 * 1_048_576;
/**
 * Above this share of the limit, free pages are also returned each time resident memory has grown by
 * `GARBAGE_SHARE / 2` of the limit.
 */
const RELEASE_FROM = 0.65;
/** An estimate of the memory allocated outside V8 after startup, such as for storage buffers and compression threads. */
const NATIVE_BYTES = 48 * 1_048_576;

type Collect = (options?: { readonly type: 'minor' }) => void;

export function processMemoryGauge(limitBytes: number): MemoryGauge {
  setFlagsFromString('--expose-gc');
  const collect: Collect = runInNewContext('gc');
  if (limitBytes < SMALL_LIMIT_BYTES) mapLargeBuffers();
  const processBytes = processMeter();
  const heapLimitBytes = oldGenerationLimitBytes();
  /** The lowest allocated size since the last full collection. */
  let liveBytes = 0;
  /** The lowest allocated size since the last collection of any kind. */
  let survivedBytes = 0;
  let pausedUntilMs = 0;
  /** The least resident size since the last full collection. */
  let collectedBytes = 0;
  /** The least resident size since free pages were last returned. */
  let releasedBytes = 0;
  let releasedAtMs = performance.now();
  const measure = (): number => {
    const sizeBytes = processBytes();
    releasedBytes = Math.min(releasedBytes, sizeBytes);
    const hasGrown = sizeBytes > releasedBytes + (GARBAGE_SHARE / 2) * limitBytes;
    const isUrgent = hasGrown && sizeBytes >= RELEASE_FROM * limitBytes;
    const isDue = sizeBytes <= PERIODIC_RELEASE_BYTES_MAX && performance.now() >= releasedAtMs + RELEASE_INTERVAL_MS;
    if (!isUrgent && !isDue) return sizeBytes;
    releaseFreeMemory();
    releasedAtMs = performance.now();
    releasedBytes = processBytes();
    return releasedBytes;
  };
  const collectGarbage = (): void => {
    const startMs = performance.now();
    collect();
    pausedUntilMs = performance.now() + COLLECTION_PAUSE_FACTOR * (performance.now() - startMs);
    liveBytes = allocatedBytes();
    survivedBytes = liveBytes;
    collectedBytes = Number.POSITIVE_INFINITY;
    releasedBytes = 0;
  };
  const garbageShareAt = (sizeBytes: number): number => {
    collectedBytes = Math.min(collectedBytes, sizeBytes);
    if (sizeBytes > CRITICAL_FROM * limitBytes) return GARBAGE_SHARE / 2;
    return sizeBytes > collectedBytes + GROWTH_SHARE * limitBytes ? GARBAGE_SHARE : REUSING_GARBAGE_SHARE;
  };
  const hasMuchGarbage = (garbageBytesMax: number): boolean => {
    const sizeBytes = allocatedBytes();
    liveBytes = Math.min(liveBytes, sizeBytes);
    survivedBytes = Math.min(survivedBytes, sizeBytes);
    return sizeBytes - liveBytes > garbageBytesMax && sizeBytes - survivedBytes > garbageBytesMax / 4;
  };
  // V8 ends the process when its heap is full, even below `limitBytes`. So report whichever is closer to its limit: if
  // the heap is 90% full, report at least 90% of `limitBytes`.
  const orHeapShare = (sizeBytes: number): number =>
    Math.max(sizeBytes, Math.floor((limitBytes * getHeapStatistics().used_heap_size) / heapLimitBytes));
  return {
    collectGarbage,
    allocatedBytes: () => orHeapShare(allocatedBytes()),
    usedBytes() {
      const sizeBytes = measure();
      const collectFrom = performance.now() < pausedUntilMs ? URGENT_FROM : COLLECT_FROM;
      const garbageBytesMax = garbageShareAt(sizeBytes) * limitBytes;
      if (hasMuchGarbage(garbageBytesMax) && sizeBytes > collectFrom * limitBytes) {
        collect({ type: 'minor' });
        survivedBytes = allocatedBytes();
        if (survivedBytes - liveBytes > garbageBytesMax) collectGarbage();
      }
      return orHeapShare(sizeBytes);
    },
  };
}

/**
 * Measures resident memory without mapped files. If the system does not report that, it is estimated as `V8's memory
 * now + memory outside V8 at startup + NATIVE_BYTES`. The startup figure is used because the storage engine had not
 * mapped its files yet.
 */
function processMeter(): () => number {
  const managedBytes = (): number => {
    const heap = getHeapStatistics();
    return heap.total_physical_size + heap.external_memory;
  };
  const otherBytes = Math.max(0, residentMemoryBytes() - managedBytes()) + NATIVE_BYTES;
  return () => anonymousMemoryBytes() ?? Math.min(residentMemoryBytes(), otherBytes + managedBytes());
}

function allocatedBytes(): number {
  const heap = getHeapStatistics();
  return heap.used_heap_size + heap.external_memory;
}
