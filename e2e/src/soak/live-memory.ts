/** What the processes of a soak test still hold after a garbage collection. Unlike a peak, this shows a slow leak. */
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { memoryOf } from '../memory-of.ts';
import { GROWTH_MAX } from './growth.ts';

const MEBIBYTE = 1_048_576;
/** Once the bounded parts are full, a heap may vary by this much. */
const HEAP_GROWTH_BYTES_MAX = MEBIBYTE;

interface ThreadMemory {
  /** JavaScript objects, without code, which V8 compiles and discards at its own pace. */
  readonly heapBytes: number;
  /** The contents of buffers and typed arrays, which include the session cache and the indexes. */
  readonly bufferBytes: number;
  /** In use from `malloc`, including the buffers. Only the main thread reports it, for the whole process. */
  readonly allocatedBytes: number;
}

/** Without the unused part of the blocks that the session cache reserves. */
export interface LiveMemory extends ThreadMemory {
  /** Without mapped files. It includes free pages that V8 and `malloc` keep. */
  readonly residentBytes: number;
}

/** Taken with the same leader each time, and no request in flight. */
export interface Collection {
  readonly atMs: number;
  readonly deletions: number;
  /** By the name of a node, or `proxy`. */
  readonly memory: Readonly<Record<string, LiveMemory>>;
}

/** A program, with arguments, that runs Node.js with the probe. Its sockets are created in `directory`. */
export function withProbe(directory: string): string[] {
  const probe = JSON.stringify(fileURLToPath(new URL('./memory-probe.cjs', import.meta.url)));
  const options = `${process.env.NODE_OPTIONS ?? ''} --expose-gc --require ${probe}`;
  return ['env', `SOAK_PROBES=${directory}`, `NODE_OPTIONS=${options}`];
}

/** @param snapshotPath for a heap snapshot of the thread that serves requests */
export async function liveMemoryOf(pid: number, directory: string, snapshotPath = ''): Promise<LiveMemory> {
  const socketOf = (thread: number): string => join(directory, `${pid}-${thread}.sock`);
  const collect = async (thread: number, path: string): Promise<ThreadMemory & { readonly reservedBytes: number }> =>
    JSON.parse(await text(connect(socketOf(thread)).end(path)));
  const hasWorker = existsSync(socketOf(1));
  const worker = hasWorker ? await collect(1, '') : undefined;
  const main = await collect(0, '');
  const residentBytes = memoryOf(pid, 'RssAnon');
  if (snapshotPath !== '') await collect(hasWorker ? 1 : 0, snapshotPath);
  const reservedBytes = main.reservedBytes + (worker?.reservedBytes ?? 0);
  return {
    heapBytes: main.heapBytes + (worker?.heapBytes ?? 0),
    bufferBytes: main.bufferBytes + (worker?.bufferBytes ?? 0) - reservedBytes,
    allocatedBytes: main.allocatedBytes - reservedBytes,
    residentBytes,
  };
}

const metrics: Readonly<Record<string, (memory: LiveMemory) => number>> = {
  heap: ({ heapBytes }) => heapBytes,
  buffers: ({ bufferBytes }) => bufferBytes,
  'other native': ({ allocatedBytes, bufferBytes }) => allocatedBytes - bufferBytes,
  resident: ({ residentBytes }) => residentBytes,
};

/** The processes whose heap is not level since the warm-up, or whose whole memory has grown too much. New tombstones are excused. */
export function leaking(collections: readonly Collection[], warmUpMs: number, tombstoneBytes: number): string[] {
  const [first, last] = [collections.find(({ atMs }) => atMs >= warmUpMs), collections.at(-1)];
  if (first === undefined || last === undefined) return [];
  const usedBytes = ({ heapBytes, allocatedBytes }: LiveMemory): number => heapBytes + allocatedBytes;
  return Object.keys(last.memory).filter((name) => {
    const [before, after] = [first.memory[name] as LiveMemory, last.memory[name] as LiveMemory];
    const excusedBytes = name === 'proxy' ? 0 : (last.deletions - first.deletions) * tombstoneBytes;
    return (
      after.heapBytes - excusedBytes > before.heapBytes + HEAP_GROWTH_BYTES_MAX ||
      usedBytes(after) - excusedBytes > GROWTH_MAX * usedBytes(before)
    );
  });
}

/**
 * Compares the last collection with the first one after the warm-up, and adds what the manual allows for the tombstones
 * in between. @returns a table in MiB with its heading; empty without two such collections
 */
export function liveGrowthOf(collections: readonly Collection[], warmUpMs: number, tombstoneBytes: number): string[][] {
  const [first, ...later] = collections.filter(({ atMs }) => atMs >= warmUpMs);
  const last = later.at(-1);
  if (first === undefined || last === undefined) return [];
  const inMebibytes = (sizeBytes: number): string => (sizeBytes / MEBIBYTE).toFixed(1);
  const minutes = [first, last].map(({ atMs }) => (atMs / 60_000).toFixed(1)).join(' → ');
  const rows = Object.entries(last.memory).map(([name, after]) => {
    const before = first.memory[name] as LiveMemory;
    return [
      name,
      ...Object.values(metrics).map((read) => `${inMebibytes(read(before))} → ${inMebibytes(read(after))}`),
      inMebibytes(name === 'proxy' ? 0 : (last.deletions - first.deletions) * tombstoneBytes),
    ];
  });
  return [[`MiB after a collection, minutes ${minutes}`, ...Object.keys(metrics), 'new tombstones'], ...rows];
}
