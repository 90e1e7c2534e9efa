// Preloaded into a node to prove that the soak test finds a leak. SOAK_LEAK names the kind of memory, and each leak is
// two to three times the limit for its kind in `trends.ts`.
const { threadId } = require('node:worker_threads');
const { loadLibc } = require('./libc.cjs');

const PROT_READ_WRITE = 0x3;
const MAP_PRIVATE_ANONYMOUS_POPULATE = 0x8022;

/** @type {Record<string, () => () => unknown>} Each returns the function that leaks one second's share. */
const leaks = {
  // 5 MiB per hour.
  heap() {
    /** @type {number[][]} */
    const kept = [];
    return () => kept.push(new Array(176).fill(0.5));
  },
  // 32 MiB per hour, which V8 does not know of, as in a native addon.
  'native memory'() {
    const strdup = loadLibc().libc.func('strdup', 'uintptr_t', ['str']);
    return () => strdup('x'.repeat(9_300));
  },
  // 84 MiB per hour, which `malloc` does not know of either.
  'resident memory'() {
    const mmap = loadLibc().libc.func('mmap', 'uintptr_t', ['uintptr_t', 'size_t', 'int', 'int', 'int', 'long']);
    return () => mmap(0, 24_576, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_POPULATE, -1, 0);
  },
};

// A node runs on the first worker thread, so that is the heap to leak in.
if (threadId === (process.env.SOAK_LEAK === 'heap' ? 1 : 0)) setInterval(leaks[process.env.SOAK_LEAK](), 1_000).unref();
