import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import { inParallel, sleep, until } from '../../test-kit/src/waiting.ts';
import { rotations } from './cluster-process.ts';
import type { Pace } from './pace.ts';

const RETRY_MS = 50;

/** Stores new sessions through all nodes in turn, and remembers every acknowledged one. */
export class AcknowledgedWriter implements AsyncDisposable {
  /** Of the acknowledged writes, by session ID. */
  readonly revisions = new Map<string, number>();
  /** The longest time between two acknowledgements. */
  longestGapMs = 0;
  /** The number of writes that were refused, or had no reply in time. */
  failures = 0;
  readonly #clients: Client[];
  readonly #prefix: string;
  readonly #pace: Pace | undefined;
  #acknowledgedAtMs = Number.POSITIVE_INFINITY;
  #next = 0;
  #running: Promise<unknown> | undefined;
  #stopped = false;

  /** @param pace if given, it writes at full speed only during `acknowledge` */
  constructor(addresses: readonly string[], prefix: string, pace?: Pace) {
    this.#pace = pace;
    this.#prefix = prefix;
    this.#clients = rotations(addresses).map((nodes) => new Client({ nodes, timeoutMs: 2_000 }));
  }

  get ids(): string[] {
    return [...this.revisions.keys()];
  }

  /** Keeps so many writes in flight until `stop`. */
  start(inFlight = 1): this {
    this.#running = Promise.all(Array.from({ length: inFlight }, () => this.#run()));
    return this;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  /** Stores one session. @returns whether that was acknowledged */
  async write(): Promise<boolean> {
    const serial = this.#next++;
    const id = `${this.#prefix}-${serial}`;
    const stored = await this.#clients[serial % this.#clients.length]?.store(id, { serial }).catch(() => undefined);
    if (stored === undefined) {
      this.failures += 1;
      return false;
    }
    this.revisions.set(id, stored.revision);
    this.longestGapMs = Math.max(this.longestGapMs, performance.now() - this.#acknowledgedAtMs);
    this.#acknowledgedAtMs = performance.now();
    return true;
  }

  /** Resolves once `count` more writes were acknowledged. */
  async acknowledge(count: number, timeoutMs = 120_000): Promise<void> {
    const target = this.revisions.size + count;
    const reached = until(`${count} acknowledged writes`, async () => this.revisions.size >= target, timeoutMs, 10);
    await (this.#pace?.during(reached) ?? reached);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      if (!(await this.write())) await sleep(RETRY_MS);
      await this.#pace?.pause();
    }
  }
}

/** Those of `ids` that the node at `address` does not know. */
export async function missingSessions(address: string, ids: readonly string[], timeoutMs = 60_000): Promise<string[]> {
  await using client = new Client({ nodes: [address], timeoutMs });
  const missing: string[] = [];
  await inParallel(ids.length, 128, async (index) => {
    const id = ids[index] ?? '';
    if ((await client.get(id)) === undefined) missing.push(id);
  });
  return missing;
}

export async function assertStored(addresses: readonly string[], ids: readonly string[]): Promise<void> {
  for (const address of addresses) assert.deepEqual(await missingSessions(address, ids), []);
}
