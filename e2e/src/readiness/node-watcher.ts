import { Client } from '@holdfast/client';
import { createHost, generatePrivateKey, type Host } from '@holdfast/transport';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { NodeProcess } from '../cluster-process.ts';
import { seconds } from '../stress-tests/output.ts';

const EVERY_MS = 50;
/** Probes within a second share one readiness check, and a request that takes no longer counts as served. */
const ALLOWED_MS = 1_000;

interface ProbeResult {
  readonly atMs: number;
  readonly isReady: boolean;
  readonly body: string;
}

/** A time in which no write through the node was acknowledged. */
interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Asks one node's `/readyz` all the time, as load balancers do, and writes through that node alone. */
export class NodeWatcher {
  readonly name: string;
  readonly #url: string;
  readonly #client: Client;
  readonly #host: Host;
  readonly #results: ProbeResult[] = [];
  readonly #writtenMs: number[] = [];
  #running: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  private constructor(name: string, url: string, host: Host, client: Client) {
    this.name = name;
    this.#url = url;
    this.#host = host;
    this.#client = client;
  }

  static async start(node: NodeProcess): Promise<NodeWatcher> {
    const { name, address } = node;
    const host = await createHost({ privateKey: await generatePrivateKey() });
    // The client knows the other members too, and would go to them.
    const only: Host = Object.create(host, {
      dial: {
        value: (to: string, protocol: string, options: object) =>
          to === address ? host.dial(to, protocol, options) : Promise.reject(new Error('another node')),
      },
    });
    const client = new Client({ nodes: address, host: only, leaderWrites: false, timeoutMs: ALLOWED_MS });
    const watcher = new NodeWatcher(name, `${await node.httpOrigin()}/readyz`, host, client);
    watcher.#running = Promise.all([watcher.#probe(), watcher.#write()]);
    return watcher;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#client.close();
    await this.#host.close();
  }

  get isReady(): boolean {
    return this.#results.at(-1)?.isReady === true;
  }

  /** Describes what it said and did after something happened. */
  since(fromMs: number): string {
    const replies = this.#results.filter(({ atMs }) => atMs >= fromMs);
    const no = replies.find(({ isReady }) => !isReady);
    const yes = no && replies.find(({ atMs, isReady }) => isReady && atMs > no.atMs);
    const gaps = this.#gaps().filter(({ toMs }) => toMs >= fromMs);
    const when = (reply?: ProbeResult) => (reply === undefined ? 'never' : `after ${seconds(reply.atMs - fromMs)}`);
    const again = no === undefined ? '' : `, yes again ${when(yes)} (${no.body})`;
    const longestGapMs = Math.max(0, ...gaps.map((gap) => gap.toMs - gap.fromMs));
    return `${this.name} says no ${when(no)}${again}; longest time without a write ${seconds(longestGapMs)}`;
  }

  /** Times at which it said yes, though nothing was written for a second before, nor within a second after. */
  get wrong(): readonly number[] {
    const gaps = this.#gaps();
    return this.#results.flatMap(({ atMs, isReady }) => {
      const isWrong = gaps.some(({ fromMs, toMs }) => atMs - fromMs > ALLOWED_MS && toMs - atMs > ALLOWED_MS);
      return isReady && isWrong ? [atMs] : [];
    });
  }

  get yeses(): number {
    return this.#results.filter(({ isReady }) => isReady).length;
  }

  #gaps(): readonly Gap[] {
    const ends = [...this.#writtenMs, performance.now()];
    return ends.slice(1).map((toMs, i) => ({ fromMs: ends[i] ?? 0, toMs }));
  }

  async #probe(): Promise<void> {
    while (!this.#isStopped) {
      try {
        const response = await fetch(this.#url);
        const body = (await response.text()).trim();
        this.#results.push({ atMs: performance.now(), isReady: response.ok, body });
      } catch {
        this.#results.push({ atMs: performance.now(), isReady: false, body: 'no connection' });
      }
      await sleep(EVERY_MS);
    }
  }

  async #write(): Promise<void> {
    for (let number = 0; !this.#isStopped; number += 1) {
      try {
        await this.#client.store(`${this.name}-${number % 100}`, { number });
        this.#writtenMs.push(performance.now());
      } catch {
        // Not served: the gap says so.
      }
      await sleep(EVERY_MS);
    }
  }
}
