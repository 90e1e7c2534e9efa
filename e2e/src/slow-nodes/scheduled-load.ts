import { sleep } from '../../../test-kit/src/waiting.ts';
import { quantile } from '../costs/timing.ts';

const KEYS = 1_000;
const value = 'v'.repeat(512);

/** One way for an application to reach a cluster. */
export interface Route extends AsyncDisposable {
  readonly name: string;
  write(key: string, value: string): Promise<unknown>;
  read(key: string): Promise<unknown>;
}

export interface Latencies {
  readonly writeMedianMs: number;
  readonly readMedianMs: number;
  readonly p99Ms: number;
  readonly longestMs: number;
}

/** Alternates writes and reads on a fixed schedule. A latency counts from when the request was due, so no delay hides. */
export class ScheduledLoad implements AsyncDisposable {
  readonly route: Route;
  readonly failures: string[] = [];
  readonly #samples: { readonly dueAtMs: number; readonly tookMs: number; readonly isWrite: boolean }[] = [];
  readonly #ended: Promise<void>;
  #isOver = false;

  constructor(route: Route, perSecond: number) {
    this.route = route;
    this.#ended = this.#run(1_000 / perSecond);
  }

  get latenciesMs(): number[] {
    return this.#samples.map(({ tookMs }) => tookMs);
  }

  /** Of the requests that were due in this time, by `performance.now()`. */
  between(fromMs: number, toMs = Number.POSITIVE_INFINITY): Latencies {
    const due = this.#samples.filter(({ dueAtMs }) => dueAtMs >= fromMs && dueAtMs < toMs);
    const writesMs = due.filter(({ isWrite }) => isWrite).map(({ tookMs }) => tookMs);
    const readsMs = due.filter(({ isWrite }) => !isWrite).map(({ tookMs }) => tookMs);
    const allMs = [...writesMs, ...readsMs];
    return {
      writeMedianMs: quantile(writesMs, 0.5),
      readMedianMs: quantile(readsMs, 0.5),
      p99Ms: quantile(allMs, 0.99),
      longestMs: quantile(allMs, 1),
    };
  }

  /** Waits for the requests in flight. */
  stop(): Promise<void> {
    this.#isOver = true;
    return this.#ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await this.route[Symbol.asyncDispose]();
  }

  async #run(intervalMs: number): Promise<void> {
    const requests: Promise<void>[] = [];
    for (let dueAtMs = performance.now(); !this.#isOver; dueAtMs += intervalMs) {
      const waitMs = dueAtMs - performance.now();
      if (waitMs > 0) await sleep(waitMs);
      requests.push(this.#send(requests.length, Math.min(dueAtMs, performance.now())));
    }
    await Promise.all(requests);
  }

  async #send(number: number, dueAtMs: number): Promise<void> {
    const { route } = this;
    const isWrite = number % 2 === 0;
    const key = `${route.name}:${((number >> 1) + (isWrite ? KEYS / 2 : 0)) % KEYS}`;
    await (isWrite ? route.write(key, value) : route.read(key)).catch((error) => this.failures.push(String(error)));
    this.#samples.push({ dueAtMs, tookMs: performance.now() - dueAtMs, isWrite });
  }
}
