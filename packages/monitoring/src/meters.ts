import { Durations } from './durations.ts';
import { EventLoopMeter } from './event-loop-meter.ts';
import { InfoSources } from './node-info.ts';
import { OffsiteReports } from './offsite-reports.ts';
import { RedisMeter } from './redis-meter.ts';
import { RequestMeter } from './request-meter.ts';
import { ConnectionMeter, MemoryMeter } from './resource-meters.ts';
import { Stopwatch } from './stopwatch.ts';
import { Timeline } from './timeline.ts';
import { Traffic } from './traffic.ts';
import { WriteParts } from './write-parts.ts';

/** A node's counters and histograms since its process started. `Gauges` has its current state. */
export class Meters {
  readonly requests: RequestMeter;
  readonly info = new InfoSources();
  readonly offsite: OffsiteReports = new OffsiteReports();
  readonly redis = new RedisMeter();
  readonly memory = new MemoryMeter();
  readonly connections = new ConnectionMeter();
  readonly writeParts = new WriteParts();
  /** Times the log's fsyncs. No write is acknowledged before its fsync. */
  readonly logSyncs: Stopwatch;
  /** How long each flush to the storage engine took, excluding throttling pauses. */
  readonly engineWrites = new Durations();
  readonly eventLoop: EventLoopMeter;
  /** Expired sessions removed by log entries that this node proposed. */
  expiredSessions = 0;
  /** The linearizable reads of keys that this node served alone, under a lease. */
  leaseReads = 0;
  /** Those for which it asked the leader or, as the leader, a quorum. */
  confirmedReads = 0;
  /** How often this node went from following to campaigning. */
  elections = 0;
  /** How often this node learned of a leader, itself included: after a start, an election, or a lost connection. */
  leaderChanges = 0;

  /** @param idleMs how long the event loop has waited for events in total. By default, all time counts as idle. */
  constructor(nowMs: () => number, idleMs = nowMs) {
    this.eventLoop = new EventLoopMeter(idleMs);
    this.logSyncs = new Stopwatch(nowMs, this.eventLoop);
    this.requests = new RequestMeter(new Timeline(this.eventLoop, this.logSyncs), new Traffic(nowMs));
  }

  /** Call it every ten seconds, so that quantiles cover the last minute. */
  turn(): void {
    const { requests, writeParts, logSyncs, engineWrites, eventLoop } = this;
    const { waiting, network, disk, applying } = writeParts;
    for (const durations of [requests.reads, requests.writes, waiting, network, disk, applying]) durations.turn();
    for (const durations of [logSyncs.durations, engineWrites, eventLoop.delays]) durations.turn();
    requests.traffic.turn();
  }
}
