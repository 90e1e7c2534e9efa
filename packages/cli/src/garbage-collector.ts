import { setFlagsFromString } from 'node:v8';

const V8_FLAGS = [
  // The live heap is only about 20 MB. By default, 8 MB of network buffers would start a full collection, every second.
  '--heap-growing-percent=200',
  // A burst of requests that waited must not teach V8 that all requests live long.
  '--no-allocation-site-pretenuring',
  // So little survives that waking other threads costs more than they help.
  '--no-parallel-scavenge',
  '--no-concurrent-array-buffer-sweeping',
];

/** Sets up V8 for a node or proxy. The flags apply to the whole process. */
export function tuneGarbageCollector(): void {
  setFlagsFromString(V8_FLAGS.join(' '));
}
