import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/**
 * The size limit of V8's young generation; each semi-space gets a third. Unreachable network buffers are freed only by
 * a scavenge. A higher limit would lengthen each pause, and let the buffers pile up until they trigger a full
 * collection.
 */
export const YOUNG_GENERATION_MB = 24;
const v8Flags = [
  // Let the heap grow more between full collections. The live heap is only about 20 MB, so by default 8 MB of new
  // network buffers trigger a full collection, about once a second.
  '--heap-growing-percent=200',
  // After a burst of long-lived requests, V8 would otherwise allocate all requests in the old generation.
  '--no-allocation-site-pretenuring',
  // So few objects survive a scavenge that waking helper threads costs more than it saves.
  '--no-parallel-scavenge',
  '--no-concurrent-array-buffer-sweeping',
  // Node.js 20 lacks V8's mid-tier compiler, so code that runs once for each batch would stay unoptimized for minutes.
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=12000'] : []),
];

/** Sets up V8 for a node, a proxy or a restore. The flags apply to the whole process. */
export function tuneV8(): void {
  setFlagsFromString(v8Flags.join(' '));
}

/**
 * Caps a proxy's young generation at `YOUNG_GENERATION_MB`. V8's size limit cannot change after startup, so this
 * adjusts the growth factor after each collection. At the cap, a factor of 1 stops the growth. When V8 shrinks an idle
 * generation, the factor returns to 2 so that it can grow again.
 *
 * Nodes set the limit on a worker thread instead, but a worker would cost each proxy a second heap.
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
