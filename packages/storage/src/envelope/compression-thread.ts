/**
 * A worker thread that compresses many payloads per request. Asynchronous zlib calls would gain nothing: each payload
 * needs its own thread pool job, and starting one costs the event loop as much as compressing 8 KiB.
 */
import { Worker } from 'node:worker_threads';

/** An idle thread ends, which frees about 15 MiB. */
const IDLE_MS = 30_000;

export interface CompressionJob {
  /** The `node:zlib` function to call. `options[i]` applies to payload `i`. */
  readonly method: 'brotliCompressSync' | 'deflateRawSync';
  readonly options: readonly object[];
  /**
   * Shared memory with consecutive payloads. Payload `i` ends at `ends[i]`. Each compressed result starts at the same
   * offset in `output` as its payload does here.
   */
  readonly input: Uint8Array;
  readonly output: Uint8Array;
  readonly ends: readonly number[];
}

/** The worker's code is inline, so that bundles need no separate file. */
const SOURCE = `
const { parentPort } = process.getBuiltinModule('node:worker_threads');
const zlib = process.getBuiltinModule('node:zlib');
parentPort.on('message', ({ method, options, input, output, ends }) => {
  parentPort.postMessage(ends.map((end, i) => {
    const start = ends[i - 1] ?? 0;
    const compressed = zlib[method](input.subarray(start, end), options[i]);
    if (compressed.length <= end - start) output.set(compressed, start);
    return compressed.length;
  }));
});
`;

/** Runs one job at a time. */
export class CompressionThread {
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;
  #finish: (lengths: readonly number[] | undefined) => void = () => {};
  #hasFailed = false;

  /**
   * @returns each payload's compressed length. A result longer than its payload is not written to `output`. Undefined
   *   if the worker cannot start or has failed: the caller must then compress the payloads itself.
   */
  run(job: CompressionJob): Promise<readonly number[] | undefined> {
    clearTimeout(this.#idle);
    const worker = this.#hasFailed ? undefined : (this.#worker ?? this.#start());
    if (worker === undefined) return Promise.resolve(undefined);
    worker.ref();
    worker.postMessage(job);
    return new Promise((resolve) => {
      this.#finish = (lengths) => {
        worker.unref();
        this.#idle = setTimeout(() => void this.close(), IDLE_MS).unref();
        resolve(lengths);
      };
    });
  }

  /** Stops the worker. Do not call it during a job. The next `run` starts a new worker, unless one has failed. */
  async close(): Promise<void> {
    clearTimeout(this.#idle);
    const worker = this.#worker;
    this.#worker = undefined;
    await worker?.terminate();
  }

  #start(): Worker | undefined {
    try {
      this.#worker = new Worker(SOURCE, { eval: true, execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: 1 } });
    } catch {
      this.#hasFailed = true;
      return undefined;
    }
    this.#worker.on('message', (lengths: readonly number[]) => this.#finish(lengths));
    this.#worker.on('error', () => {
      this.#hasFailed = true;
      this.#finish(undefined);
    });
    return this.#worker;
  }
}
