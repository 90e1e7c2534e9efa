import type { NodeId } from '@holdfast/raft';
import type { MetricsReport } from './metrics-exchange.ts';
import { SAMPLE_EVERY_MS, SampleRing } from './sample-ring.ts';

type Counter = 'reads' | 'writes' | 'redisCommands';

/** One node's contribution to the count of one sampling interval. */
interface Share {
  count: number;
  coveredMs: number;
  /** The node's last reported rate, which is used while `coveredMs` is 0. */
  readonly lastPerSecond: number;
}

/**
 * The history of a cluster-wide rate. Each increase of a node's counter is spread over the time between its two reports, so
 * a burst is counted in full even if it falls between samples or a report is lost.
 */
export class RateHistory {
  readonly #counter: Counter;
  readonly #intervals = new SampleRing<Map<NodeId, Share>>();
  #previous: ReadonlyMap<NodeId, MetricsReport> = new Map();

  constructor(counter: Counter) {
    this.#counter = counter;
  }

  get series(): (number | null)[] {
    return this.#intervals.series((shares) => {
      let total = 0;
      for (const { count, coveredMs, lastPerSecond } of shares.values()) {
        total += coveredMs === 0 ? lastPerSecond : (1_000 * count) / coveredMs;
      }
      return shares.size === 0 ? null : Math.round(total * 10) / 10;
    });
  }

  /** Called every second with the latest report of each node. */
  record(reports: ReadonlyMap<NodeId, MetricsReport>, nowMs: number): void {
    const shares = this.#intervals.get(nowMs) ?? new Map<NodeId, Share>();
    this.#intervals.set(nowMs, shares);
    for (const [nodeId, report] of reports) {
      const lastPerSecond = report.metrics[`${this.#counter}PerSecond`] ?? null;
      if (lastPerSecond === null) continue;
      if (!shares.has(nodeId)) shares.set(nodeId, { count: 0, coveredMs: 0, lastPerSecond });
      const previous = this.#previous.get(nodeId);
      if (previous === undefined || report.atMs <= previous.atMs) continue;
      this.#spread(nodeId, previous.atMs, report.atMs, this.#increasePerMs(previous, report) ?? lastPerSecond / 1_000);
    }
    this.#previous = reports;
  }

  /** The counter's rate between two reports. Undefined if a total is missing, or the node restarted between them. */
  #increasePerMs(previous: MetricsReport, report: MetricsReport): number | undefined {
    const before = previous.metrics[`${this.#counter}Total`] ?? null;
    const after = report.metrics[`${this.#counter}Total`] ?? null;
    if (before === null || after === null || previous.metrics.startedAtMs !== report.metrics.startedAtMs)
      return undefined;
    return (after - before) / (report.atMs - previous.atMs);
  }

  #spread(nodeId: NodeId, fromMs: number, toMs: number, perMs: number): void {
    for (let startMs = fromMs; startMs < toMs;) {
      const endMs = Math.min(toMs, (Math.floor(startMs / SAMPLE_EVERY_MS) + 1) * SAMPLE_EVERY_MS);
      const share = this.#intervals.get(startMs)?.get(nodeId);
      if (share !== undefined) {
        share.count += perMs * (endMs - startMs);
        share.coveredMs += endMs - startMs;
      }
      startMs = endMs;
    }
  }
}
