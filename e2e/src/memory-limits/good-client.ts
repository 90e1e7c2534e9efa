import { Client } from '@holdfast/client';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { NodePorts } from './limited-cluster.ts';

const PAUSE_MS = 50;

/** Reads one small session through every node, natively and over Redis, on connections that it keeps. */
export class GoodClient {
  reads = 0;
  slowestMs = 0;
  readonly failures: string[] = [];
  readonly #loops: Promise<void>[] = [];
  #isStopped = false;

  static async start(nodes: readonly NodePorts[]): Promise<GoodClient> {
    const good = new GoodClient();
    for (const { native, redis } of nodes) {
      const client = new Client({ nodes: [`127.0.0.1:${native}`] });
      const resp = new RespClient(redis);
      await Promise.all([client.get('good', { timeoutMs: 60_000 }), resp.send([['PING']])]);
      good.#loops.push(
        good.#loop('native', 'value', async () => (await client.get('good'))?.data).then(() => client.close()),
        good
          .#loop('Redis', '$value', async () => (await resp.send([['GET', 'good']]))[0])
          .then(() => resp[Symbol.dispose]()),
      );
    }
    return good;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  async #loop(protocol: string, expected: string, read: () => Promise<unknown>): Promise<void> {
    while (!this.#isStopped) {
      const beganMs = performance.now();
      const result = await read().catch(String);
      this.reads += 1;
      this.slowestMs = Math.max(this.slowestMs, performance.now() - beganMs);
      if (result !== expected) this.failures.push(`${protocol}: ${String(result)}`);
      await sleep(PAUSE_MS);
    }
  }
}
