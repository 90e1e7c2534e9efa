import { Durations } from './durations.ts';
import { FactSources } from './facts.ts';
import { RedisMeter } from './redis-meter.ts';
import { RequestMeter } from './request-meter.ts';
import { ConnectionMeter, MemoryMeter } from './resource-meters.ts';
import { Stopwatch } from './stopwatch.ts';
import { WriteParts } from './write-parts.ts';

/** All that a node counts and times, since its process began. What it is like now is told by its gauges. */
export class Meters {
  readonly requests = new RequestMeter();
  readonly facts = new FactSources();
  readonly redis = new RedisMeter();
  readonly memory = new MemoryMeter();
  readonly connections = new ConnectionMeter();
  readonly writeParts = new WriteParts();
  /** Syncs of the log: nothing is acknowledged before one. */
  readonly logSyncs: Stopwatch;
  /** Batches of changes on their way into the engine. */
  readonly engineWrites = new Durations();
  /** How much later than asked for a timer ran. */
  readonly eventLoopDelays = new Durations();
  /** Sessions that had ended, and were removed at the word of this node. */
  expiredSessions = 0;
  /** How often this node asked to lead. */
  elections = 0;
  /** How often this node found a leader, itself included: after a start, an election, or a link that broke. */
  leaderChanges = 0;

  constructor(nowMs: () => number) {
    this.logSyncs = new Stopwatch(nowMs);
  }

  /** To be called every ten seconds: quantiles are those of the last minute. */
  turn(): void {
    const { requests, writeParts, logSyncs, engineWrites, eventLoopDelays } = this;
    const { waiting, network, disk, applying } = writeParts;
    for (const durations of [requests.reads, requests.writes, waiting, network, disk, applying]) durations.turn();
    for (const durations of [logSyncs.durations, engineWrites, eventLoopDelays]) durations.turn();
  }
}
