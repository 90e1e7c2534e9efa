import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/**
 * Dead network buffers are freed only when the young generation is collected. A larger one lets them pile up until they start a
 * full collection, and makes each pause longer. V8 takes a third of this for each semi-space.
 */
export const YOUNG_GENERATION_MB = 24;
const v8Flags = [
  // The live heap is only about 20 MB. By default, 8 MB of network buffers would start a full collection, every second.
  '--heap-growing-percent=200',
  // A burst of requests that waited must not teach V8 that all requests live long.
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
 * Caps the main thread's young generation. V8 fixes its maximum at startup, so this turns its growth off at the cap,
 * and on again after V8 has shrunk it when idle. A worker thread, as nodes use, would cost each proxy a second heap.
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
