import { allThresholds } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import type { Applied, LogEntry, SessionMachine } from '@holdfast/sessions';
import { Violation } from './violation.ts';

const BOUNDED_SINCE = 4;
const LOOKUP_BYTES = 1_024;
/** A write and a deletion that begin within their budgets run to their ends. Each may read and write everything once. */
const PASSES_MAX = 4;
/** For lookups of absent sessions and of pages. */
const SLACK_BYTES = 64 * LOOKUP_BYTES;
/** Parsing is charged by the field, not by size. This covers one parse of the widest hash that a workload builds. */
const PARSE_BYTES = 1_024 * 384;

/** An entry may cost its budgets and a few passes over the data, but no pass for each of its operations. */
export class WorkBound {
  /**
   * The largest size so far. The pages of a deleted collection are still read when they are freed, and counting a read
   * rewrites a record with the names of its removed fields.
   */
  #dataBytes = 0;

  apply(nodeId: NodeId, machine: SessionMachine, entry: LogEntry, apply: (entry: LogEntry) => Applied): Applied {
    const isBounded = machine.version >= BOUNDED_SINCE;
    const { totalSessions, totalSizeBytes } = machine.stats();
    this.#dataBytes = Math.max(this.#dataBytes, totalSizeBytes);
    const applied = apply(entry);
    if (!isBounded || applied.workBytes <= SLACK_BYTES) return applied;
    const has = (...operations: string[]): boolean =>
      applied.replies.some((reply) => reply.ok && operations.includes(reply.operation));
    const dataBytes = has('reclaim', 'access') ? this.#dataBytes : totalSizeBytes;
    const passBytes = dataBytes + totalSessions * LOOKUP_BYTES + entry.payload.length;
    const budgetBytes = 2 * thresholdValue('sessions.entryWorkBytes') + thresholdValue('sessions.commandWorkBytes');
    const bytesMax = budgetBytes + PASSES_MAX * passBytes + SLACK_BYTES + (has('save', 'patch') ? PARSE_BYTES : 0);
    if (applied.workBytes <= bytesMax) return applied;
    throw new Violation(
      'bounded work per entry',
      `node ${nodeId} touches ${applied.workBytes} bytes for entry ${entry.index} of ${entry.payload.length} bytes; the bound is ${bytesMax}`,
    );
  }
}

function thresholdValue(name: string): number {
  const threshold = allThresholds().find((known) => known.name === name);
  if (threshold === undefined) throw new Error(`there is no threshold "${name}"`);
  return threshold.value;
}
