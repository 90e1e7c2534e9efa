// Preloaded into the nodes and the proxy of a soak test. Each thread listens on a Unix socket, collects its garbage on
// request, and reports what is left. The request is the path for a heap snapshot, or empty. See `live-memory.ts`.
const { createServer } = require('node:net');
const { join } = require('node:path');
const { text } = require('node:stream/consumers');
const { getHeapSpaceStatistics, getHeapStatistics, writeHeapSnapshot } = require('node:v8');
const { isMainThread, threadId } = require('node:worker_threads');
const { loadLibc } = require('./libc.cjs');

/** @type {(() => Record<string, number>) | undefined} */
let mallinfo;

/** @returns {number} what the whole process has taken from glibc's allocator and not freed */
function allocatedBytes() {
  if (mallinfo === undefined) {
    const { koffi, libc } = loadLibc();
    const fields = 'arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost'.split(' ');
    const result = koffi.struct(Object.fromEntries(fields.map((name) => [name, 'size_t'])));
    mallinfo = libc.func('mallinfo2', result, []);
  }
  const { uordblks, hblkhd } = mallinfo();
  return uordblks + hblkhd;
}

/** `SlabBuffers` reserves blocks of this size, and uses each from its start. */
const BLOCK_BYTES = 64 * 1_048_576;
const zeros = Buffer.alloc(65_536);
/** @type {WeakRef<ArrayBuffer>[]} */
const blocks = [];
globalThis.ArrayBuffer = new Proxy(ArrayBuffer, {
  construct(target, args, newTarget) {
    const buffer = Reflect.construct(target, args, newTarget);
    if (buffer.byteLength === BLOCK_BYTES) blocks.push(new WeakRef(buffer));
    return buffer;
  },
});

/** @returns {number} the size of the blocks' unwritten ends, which are allocated but take no memory */
function reservedBytes() {
  let sum = 0;
  for (const block of blocks.map((each) => each.deref())) {
    for (let at = (block?.byteLength ?? 0) - zeros.length; at >= 0; at -= zeros.length) {
      if (!zeros.equals(new Uint8Array(block, at, zeros.length))) break;
      sum += zeros.length;
    }
  }
  return sum;
}

/**
 * The size is read in the same turn as the collection, because a single turn of a node can add half a MiB of garbage.
 * @returns {number} the size of the live objects, without code
 */
function collectGarbage() {
  globalThis.gc();
  // The trusted spaces hold bytecode, and the data with which optimized code is deoptimized.
  return getHeapSpaceStatistics()
    .filter(({ space_name }) => !/^(code|trusted)_/.test(space_name))
    .reduce((sum, { space_used_size }) => sum + space_used_size, 0);
}

/** @param {import('node:net').Socket} socket */
async function report(socket) {
  const snapshotPath = await text(socket.iterator({ destroyOnReturn: false }));
  let heapBytes = 0;
  // Buffers and native objects are freed only after the collection that finds them dead.
  for (let round = 0; round < 2; round += 1) {
    heapBytes = collectGarbage();
    await new Promise(setImmediate);
  }
  const memory = {
    heapBytes,
    bufferBytes: getHeapStatistics().external_memory,
    allocatedBytes: isMainThread ? allocatedBytes() : 0,
    reservedBytes: reservedBytes(),
  };
  if (snapshotPath !== '') writeHeapSnapshot(snapshotPath);
  socket.end(JSON.stringify(memory));
}

// A node runs on the first worker thread. Later threads may block, and could not answer.
if (threadId <= 1) {
  createServer({ allowHalfOpen: true }, report)
    .listen(join(process.env.SOAK_PROBES, `${process.pid}-${threadId}.sock`))
    .unref();
}
