import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/**
 * The size limit of V8's young generation; each semi-space gets a third. Unused network buffers are freed only when it
 * is collected, so a larger size would lengthen each pause and let them pile up until they trigger a full collection.
 */
export const YOUNG_GENERATION_MB = 24;
const v8Flags = [
  // Let the heap grow more between full collections. With only about 20 MB live, 8 MB of network buffers would
  // otherwise trigger one every second.
  '--heap-growing-percent=200',
  // After a burst of long-lived requests, V8 would otherwise allocate all requests in the old generation.
  '--no-allocation-site-pretenuring',
  // So few objects survive a scavenge that waking helper threads costs more than it saves.
  '--no-parallel-scavenge',
  '--no-concurrent-array-buffer-sweeping',
];

/** Sets up V8 for a node or proxy. The flags apply to the whole process. */
export function tuneGarbageCollector(): void {
  setFlagsFromString(v8Flags.join(' '));
}

/**
 * Caps the main thread's young generation at `YOUNG_GENERATION_MB`. V8's own limit cannot change after startup, so
 * after each collection this sets the growth factor: 1 at the cap, and 2 below it. Nodes instead run in a worker thread
 * with its own limit, which would cost a proxy a second heap.
 */
export function limitYoungGeneration(): void {
  let factor = 2;
  new PerformanceObserver(() => {
    const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
    const semiSpaceBytes = (space?.space_used_size ?? 0) + (space?.space_available_size ?? 0);
    const wanted = 2 * semiSpaceBytes > (YOUNG_GENERATION_MB / 3) * 1_048_576 ? 1 : 2;
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`);
    factor = wanted;
  }).observe({ type: 'gc' });
}
