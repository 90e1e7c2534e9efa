/** What the processes of a soak test still hold after a garbage collection. Unlike a peak, this shows a slow leak. */
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

/** Native memory is what is in use from `malloc`. Resident memory includes both others, and free pages. */
export type MemoryKind = 'heap' | 'native memory' | 'resident memory';

/** Without the unused part of the blocks that the session cache reserves. */
export interface LiveMemory {
  /** JavaScript objects, without code, which V8 compiles and discards at its own pace. */
  readonly heapBytes: number;
  /** The contents of buffers and typed arrays, which include the session cache and the indexes. */
  readonly bufferBytes: number;
  /** In use from `malloc`, including the buffers. Only the main thread reports it, for the whole process. */
  readonly allocatedBytes: number;
}

/** Taken before each change of leader, with no request in flight. */
export interface Collection {
  readonly atMs: number;
  readonly leader: string;
  readonly deletions: number;
  /** By the name of a node, or `proxy`. */
  readonly memory: Readonly<Record<string, LiveMemory>>;
  /** By the name of a follower. Reading it freezes the node, which would depose a leader. */
  readonly liveDiskBytes: Readonly<Record<string, number>>;
}

/** A program, with arguments, that runs Node.js with the probe. Its sockets are created in `directory`. */
export function withProbe(directory: string, leak?: MemoryKind): string[] {
  const scripts = ['memory-probe.cjs', ...(leak === undefined ? [] : ['planted-leak.cjs'])];
  const preloads = scripts.map((name) => `--require ${JSON.stringify(fileURLToPath(new URL(name, import.meta.url)))}`);
  const options = `${process.env.NODE_OPTIONS ?? ''} --expose-gc ${preloads.join(' ')}`;
  return ['env', `SOAK_PROBES=${directory}`, `SOAK_LEAK=${leak ?? ''}`, `NODE_OPTIONS=${options}`];
}

/** @param snapshotPath for a heap snapshot of the thread that serves requests */
export async function liveMemoryOf(pid: number, directory: string, snapshotPath = ''): Promise<LiveMemory> {
  const socketOf = (thread: number): string => join(directory, `${pid}-${thread}.sock`);
  const collect = async (thread: number, path: string): Promise<LiveMemory & { readonly reservedBytes: number }> =>
    JSON.parse(await text(connect(socketOf(thread)).end(path)));
  const hasWorker = existsSync(socketOf(1));
  const worker = hasWorker ? await collect(1, '') : undefined;
  const main = await collect(0, '');
  if (snapshotPath !== '') await collect(hasWorker ? 1 : 0, snapshotPath);
  const reservedBytes = main.reservedBytes + (worker?.reservedBytes ?? 0);
  return {
    heapBytes: main.heapBytes + (worker?.heapBytes ?? 0),
    bufferBytes: main.bufferBytes + (worker?.bufferBytes ?? 0) - reservedBytes,
    allocatedBytes: main.allocatedBytes - reservedBytes,
  };
}
