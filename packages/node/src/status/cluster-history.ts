import { isShortOfCpu, type JudgedNode, type NodeInfo } from '@holdfast/monitoring';
import type { History } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { SeenNode } from './cluster-view.ts';
import { LagWatch } from './lag-watch.ts';
import type { MetricsReport } from './metrics-exchange.ts';
import { RateHistory } from './rate-history.ts';
import { SAMPLE_EVERY_MS, SampleRing } from './sample-ring.ts';
import { Since } from './since.ts';

/** A learner within this many entries of the commit index counts as ready for promotion to voter. */
const CAUGHT_UP_ENTRIES = 64;
/** A disk counts as slow from this p99 fsync latency, at which users notice the delay of writes. */
const SLOW_FSYNC_MS = 250;

/** A member, with its metrics if they are current. */
export interface MeasuredNode extends SeenNode {
  readonly report: MetricsReport | undefined;
  readonly info: NodeInfo | null;
}

type Latency = 'readP99Ms' | 'writeP99Ms';

/** Keeps the history of the cluster's metrics, and tracks since when each node has had a problem such as a slow disk. */
export class ClusterHistory {
  readonly #clock: Clock;
  readonly #lag = new LagWatch();
  readonly #waitsToVote = new Since();
  readonly #diskSlow = new Since();
  readonly #cpuShort = new Since();
  readonly #samples = new SampleRing<Record<'sessions' | Latency, number | null>>();
  readonly #reads = new RateHistory('reads');
  readonly #writes = new RateHistory('writes');
  readonly #redisCommands = new RateHistory('redisCommands');

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get history(): History {
    return {
      everyMs: SAMPLE_EVERY_MS,
      sessions: this.#samples.series(({ sessions }) => sessions),
      readsPerSecond: this.#reads.series,
      writesPerSecond: this.#writes.series,
      redisCommandsPerSecond: this.#redisCommands.series,
      readP99Ms: this.#samples.series(({ readP99Ms }) => readP99Ms),
      writeP99Ms: this.#samples.series(({ writeP99Ms }) => writeP99Ms),
    };
  }

  sinceOf(
    nodeId: NodeId,
  ): Pick<JudgedNode, 'waitsToVoteSinceMs' | 'diskSlowSinceMs' | 'cpuShortSinceMs' | 'fallsBehindSinceMs'> {
    return {
      waitsToVoteSinceMs: this.#waitsToVote.of(nodeId),
      diskSlowSinceMs: this.#diskSlow.of(nodeId),
      cpuShortSinceMs: this.#cpuShort.of(nodeId),
      fallsBehindSinceMs: this.#lag.growing.of(nodeId),
    };
  }

  /** Called every second. */
  poll(nodes: readonly MeasuredNode[], sessions: number): void {
    const [monotonicMs, wallMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()];
    const up = nodes.filter(({ isUp }) => isUp);
    const behind = new Map<NodeId, number>();
    for (const { member, role, report, info } of up) {
      const entries = report?.behind ?? null;
      if (entries !== null) behind.set(member.nodeId, entries);
      const hasCaughtUp = entries !== null && entries <= CAUGHT_UP_ENTRIES;
      this.#waitsToVote.note(member.nodeId, role === 'learner' && hasCaughtUp, wallMs);
      this.#diskSlow.note(member.nodeId, (report?.metrics.fsyncP99Ms ?? 0) >= SLOW_FSYNC_MS, wallMs);
      this.#cpuShort.note(member.nodeId, isShortOfCpu(info ?? {}), wallMs);
    }
    const isUp = (nodeId: NodeId) => up.some(({ member }) => member.nodeId === nodeId);
    this.#waitsToVote.keep(isUp);
    this.#diskSlow.keep(isUp);
    this.#cpuShort.keep(isUp);
    this.#lag.poll(behind, { monotonicMs, wallMs });
    const reports = new Map(
      up.flatMap(({ member, report }) => (report === undefined ? [] : [[member.nodeId, report]])),
    );
    for (const rate of [this.#reads, this.#writes, this.#redisCommands]) rate.record(reports, monotonicMs);
    this.#samples.set(monotonicMs, {
      sessions,
      readP99Ms: slowest(up, 'readP99Ms'),
      writeP99Ms: slowest(up, 'writeP99Ms'),
    });
  }
}

function slowest(nodes: readonly MeasuredNode[], latency: Latency): number | null {
  const reported = nodes.flatMap(({ report }) => report?.metrics[latency] ?? []);
  return reported.length === 0 ? null : Math.max(...reported);
}
