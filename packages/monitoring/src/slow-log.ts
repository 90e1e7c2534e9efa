import type { SlowEntry, SlowPhases, SlowReason } from '@holdfast/protocol';
import type { Mark, Timeline } from './timeline.ts';
import type { Caller } from './traffic.ts';

export const slowReasons: readonly SlowReason[] = ['execution', 'size', 'latency'];

/**
 * The entries kept per `SlowReason`. With one shared limit, the many requests that a slow script delays would displace
 * the entry of the script itself.
 */
export const SLOW_ENTRIES_MAX = 128;
/**
 * The limit on new `size` and `latency` entries per second, for each token and reason. `execution` entries have no
 * limit: apart from aborted scripts, only so many fit into a second.
 */
const PER_SECOND_MAX = 5;
const LARGE_BYTES = 256 * 1_024;
const EXECUTION_MS = 10;
const KEY_CHARACTERS_MAX = 16;

/** The details of a request that a protocol listener passes to the slow log. */
export interface SlowRequest extends Pick<SlowEntry, 'atMs' | 'protocol' | 'operation' | 'outcome' | 'sizeBytes'> {
  readonly caller: Caller;
  readonly durationMs: number;
  /** The request's first key, in full. Only a prefix is logged. */
  readonly id: string | undefined;
  readonly script?: string | undefined;
}

/** An entry, before it is given the name of its node. */
export type SlowRecord = Omit<SlowEntry, 'node'>;

/** Logs one node's requests that are large, slow to execute or answered late. Any other request costs two comparisons. */
export class SlowLog {
  /** A request that takes this long in total counts as slow. */
  latencyMs = 100;
  /** Slow requests since the start, including those that the rate limit left out. */
  readonly counts: Record<SlowReason, number> = { execution: 0, size: 0, latency: 0 };
  /** The total duration of the executions that took at least `EXECUTION_MS`, since the start. */
  slowExecutionMs = 0;
  abortedScripts = 0;
  lastAbortedScript: SlowRecord | undefined;
  readonly #timeline: Timeline;
  readonly #entries: Record<SlowReason, SlowRecord[]> = { execution: [], size: [], latency: [] };
  readonly #admitted = { size: new Map<string, number>(), latency: new Map<string, number>() };
  #admittedUntilMs = 0;
  #lastId = 0;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  /** A Redis command, script or transaction that executes for this long is logged. */
  get executionMs(): number {
    return Math.min(EXECUTION_MS, this.latencyMs);
  }

  /** Whether to log a finished request: it must be slow or large, and within the rate limit. Also updates `counts`. */
  admits({ name }: Caller, durationMs: number, sizeBytes: number, nowMs: number): boolean {
    if (durationMs < this.latencyMs && sizeBytes < LARGE_BYTES) return false;
    const reason = reasonOf(sizeBytes);
    this.counts[reason] += 1;
    if (nowMs >= this.#admittedUntilMs) {
      this.#admittedUntilMs = nowMs + 1_000;
      this.#admitted.size.clear();
      this.#admitted.latency.clear();
    }
    const count = this.#admitted[reason].get(name) ?? 0;
    if (count >= PER_SECOND_MAX) return false;
    this.#admitted[reason].set(name, count + 1);
    return true;
  }

  add(request: SlowRequest, start: Mark, isWrite: boolean): void {
    this.#keep(request, reasonOf(request.sizeBytes), this.#timeline.phasesSince(start, request.durationMs, isWrite));
  }

  /** Logs an execution that took at least `executionMs`, or an aborted script. */
  addExecution(request: SlowRequest): void {
    const { durationMs, outcome } = request;
    const record = this.#keep(request, 'execution', { executionMs: durationMs, busyMs: 0, diskMs: 0, quorumMs: 0 });
    this.counts.execution += 1;
    if (durationMs >= EXECUTION_MS) this.slowExecutionMs += durationMs;
    if (outcome !== 'aborted') return;
    this.abortedScripts += 1;
    this.lastAbortedScript = record;
  }

  /** Oldest first. */
  entries(reason: SlowReason): readonly SlowRecord[] {
    return this.#entries[reason];
  }

  /** Clears the entries, but not the counters. */
  reset(): void {
    for (const reason of slowReasons) this.#entries[reason] = [];
  }

  #keep(request: SlowRequest, reason: SlowReason, phases: SlowPhases): SlowRecord {
    const { atMs, protocol, operation, outcome, sizeBytes, caller, durationMs, id, script = null } = request;
    // Entry IDs sort by time across nodes and restarts. The last two digits are left free for the node ID.
    this.#lastId = Math.max(this.#lastId + 100, Math.floor(atMs) * 1_000);
    const record: SlowRecord = {
      id: this.#lastId,
      atMs: Math.floor(atMs),
      reason,
      durationMs: rounded(durationMs),
      phases: {
        executionMs: rounded(phases.executionMs),
        busyMs: rounded(phases.busyMs),
        diskMs: rounded(phases.diskMs),
        quorumMs: rounded(phases.quorumMs),
      },
      protocol,
      operation,
      outcome,
      token: caller.name,
      address: caller.address,
      ...shortened(id),
      script,
      sizeBytes,
    };
    if (this.#entries[reason].push(record) > SLOW_ENTRIES_MAX) this.#entries[reason].shift();
    return record;
  }
}

export function subjectOf({ script, operation, key, token, address }: SlowRecord): string {
  const what = script === null ? operation : `script ${script}`;
  return `${what}${key === null ? '' : ` on ${key}`} (token ${token}, client ${address})`;
}

function reasonOf(sizeBytes: number): 'size' | 'latency' {
  return sizeBytes >= LARGE_BYTES ? 'size' : 'latency';
}

/**
 * Shortens a key for the log. A session ID is a credential, so at most half of it is kept. The internal prefixes that
 * mark Redis databases and binary keys are removed.
 */
function shortened(id: string | undefined): Pick<SlowEntry, 'key' | 'database'> {
  if (id === undefined) return { key: null, database: 0 };
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the prefixes use control characters
  const [marks = '', database = 0] = /^(?:\u0010(\d{1,2}):)?\u0011?/.exec(id) ?? [];
  const characters = [...id.slice(marks.length, marks.length + 4 * KEY_CHARACTERS_MAX)];
  const kept = characters.slice(0, Math.min(KEY_CHARACTERS_MAX, characters.length >> 1));
  return { key: `${kept.join('')}…`, database: Number(database) };
}

function rounded(valueMs: number): number {
  return Math.round(valueMs * 1_000) / 1_000;
}
