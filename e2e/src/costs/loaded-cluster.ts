import { Client } from '@holdfast/client';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { cpuUsOf } from '../cpu.ts';
import { Choice, idsOf, sampleValue, userOf } from '../workload.ts';

const IN_FLIGHT = 256;

/** `fill` stores one session after the other; the others choose at random. */
export type LoadKind = 'fill' | 'store' | 'get';

/** Three nodes with the sessions of the benchmark, and what they take. */
export class LoadedCluster implements AsyncDisposable {
  readonly cluster: ClusterProcess;
  readonly client: Client;
  readonly #ids: readonly string[];
  readonly #data = sampleValue(0);
  readonly #choice = new Choice(1);

  private constructor(cluster: ClusterProcess, sessions: number) {
    this.cluster = cluster;
    this.client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
    this.#ids = idsOf(sessions);
  }

  static async start(sessions: number): Promise<LoadedCluster> {
    return new LoadedCluster(await ClusterProcess.start(3, ['--http', '127.0.0.1:0']), sessions);
  }

  /** @returns how many ms the longest operation took */
  async load(kind: LoadKind, count = this.#ids.length): Promise<number> {
    let longestMs = 0;
    await inParallel(count, IN_FLIGHT, async (index) => {
      const i = kind === 'fill' ? index : this.#choice.index(this.#ids.length);
      const id = this.#ids[i] ?? '';
      const beganMs = performance.now();
      if (kind === 'get') await this.client.getRaw(id);
      else await this.client.store(id, this.#data, { ttlMs: 86_400_000, user: userOf(i) });
      longestMs = Math.max(longestMs, performance.now() - beganMs);
    });
    return longestMs;
  }

  /** Processor time of all nodes since they began. */
  cpuUs(): number {
    return cpuUsOf(this.cluster.nodes.map(({ pid }) => pid ?? 0)) ?? Number.NaN;
  }

  /** How often each node has written its engine. */
  engineWrites(): Promise<number[]> {
    return Promise.all(this.cluster.nodes.map(({ dashboard }) => engineWritesAt(dashboard)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await this.cluster[Symbol.asyncDispose]();
  }
}

async function engineWritesAt(url: string): Promise<number> {
  const metrics = await (await fetch(new URL('/metrics', url))).text();
  const [, count] = /^holdfast_engine_write_duration_seconds_count\S* (\d+)/m.exec(metrics) ?? [];
  if (count === undefined) throw new Error(`the metrics at ${url} tell of no writes of the engine`);
  return Number(count);
}
