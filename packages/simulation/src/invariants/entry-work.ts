import { allThresholds } from '@holdfast/base';
import {
  type Command,
  decodeBatch,
  decodeCommandBody,
  isRequestError,
  operationCodes,
  readFields,
  sinceVersion,
  utf8Bytes,
} from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import { type Applied, type LogEntry, requireNativeData, type SessionMachine } from '@holdfast/sessions';
import { Violation } from './violation.ts';

const LOOKUP_BYTES = 1_024;
/** A write and a deletion that begin within their budgets run to their ends. Each may read and write everything once. */
const PASSES_MAX = 4;
/** An allowance for lookups of absent sessions and of pages. */
const SLACK_BYTES = 64 * LOOKUP_BYTES;
/** Parsing is charged by the field and by the value, not by size. */
const [FIELD_BYTES, VALUE_BYTES] = [256, 64];

/** An entry may cost its budgets and a few passes over the data, but no pass for each of its operations. */
export class WorkBound {
  /** The largest size so far: the pages of a deleted collection are still read when they are freed. */
  #dataBytes = 0;

  apply(nodeId: NodeId, machine: SessionMachine, entry: LogEntry, apply: (entry: LogEntry) => Applied): Applied {
    const isBounded = machine.version >= sinceVersion.workBudget;
    const { totalSessions, totalSizeBytes } = machine.stats();
    this.#dataBytes = Math.max(this.#dataBytes, totalSizeBytes);
    const parseBytes = isBounded ? widestParseBytes(machine, entry) : 0;
    const applied = apply(entry);
    if (!isBounded || applied.workBytes <= SLACK_BYTES) return applied;
    const isReclaim = applied.replies.some((reply) => reply.ok && reply.operation === 'reclaim');
    const dataBytes = isReclaim ? this.#dataBytes : totalSizeBytes;
    const passBytes = dataBytes + totalSessions * LOOKUP_BYTES + entry.payload.length;
    const budgetBytes = 2 * thresholdValue('sessions.entryWorkBytes') + thresholdValue('sessions.commandWorkBytes');
    let bytesMax = budgetBytes + PASSES_MAX * passBytes + SLACK_BYTES + parseBytes;
    // Compute this allowance only if needed, because reading records changes the caches under test.
    if (applied.workBytes > bytesMax) bytesMax += 2 * accessedNameBytes(machine, entry);
    if (applied.workBytes <= bytesMax) return applied;
    throw new Violation(
      'bounded work per entry',
      `node ${nodeId} touches ${applied.workBytes} bytes for entry ${entry.index} of ${entry.payload.length} bytes; the bound is ${bytesMax}`,
    );
  }
}

/** The one save or patch that exceeds the budget may parse the widest of their sessions. */
function widestParseBytes(machine: SessionMachine, entry: LogEntry): number {
  let widest = 0;
  for (const command of commandsOf(entry, operationCodes.save, operationCodes.patch)) {
    const record = 'id' in command ? machine.get(command.id) : undefined;
    if (record === undefined) continue;
    const count = { fields: 0, values: 0 };
    // A collection's members are counted once more when its pages are assembled.
    const parses = record.collectionBytes > 0 ? 2 : 1;
    try {
      readFields(requireNativeData(record, machine.readPage), count);
    } catch (error) {
      if (!isRequestError(error)) throw error;
    }
    widest = Math.max(widest, FIELD_BYTES * count.fields + VALUE_BYTES * parses * count.values);
  }
  return widest;
}

/** Counting a read rewrites a record with the names of its changed and removed fields, which its size omits. */
function accessedNameBytes(machine: SessionMachine, entry: LogEntry): number {
  let sizeBytes = 0;
  for (const command of commandsOf(entry, operationCodes.access)) {
    if (command.type !== 'access') continue;
    for (let row = 0; row < command.accesses.end; row = command.accesses.after(row)) {
      for (const { field } of machine.get(command.accesses.id(row))?.fields ?? []) sizeBytes += utf8Bytes(field);
    }
  }
  return sizeBytes;
}

function commandsOf({ payload }: LogEntry, ...codes: number[]): Command[] {
  const { commands = [] } = payload.length > 0 ? decodeBatch(payload) : {};
  return commands
    .filter(({ operationCode }) => codes.includes(operationCode))
    .map(({ operationCode, body }) => decodeCommandBody(operationCode, body));
}

function thresholdValue(name: string): number {
  const threshold = allThresholds().find((known) => known.name === name);
  if (threshold === undefined) throw new Error(`there is no threshold "${name}"`);
  return threshold.value;
}
