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
/**
 * How many times an entry may process all stored data, on top of its work budgets. A command that starts within budget
 * runs to completion, so one write and one deletion may overrun. Each may read all data and write all data: 2 × 2
 * passes.
 */
const PASSES_MAX = 4;
/** An allowance for lookups of absent sessions and of the pages that store a collection's members. */
const SLACK_BYTES = 64 * LOOKUP_BYTES;
/** The work, in bytes, that parsing one field or one value counts as, whatever its size. */
const [FIELD_BYTES, VALUE_BYTES] = [256, 64];

/**
 * Checks that applying an entry costs at most its work budgets (the state machine's limits on bytes processed) plus a
 * few passes over the data. The number of passes must not grow with the number of operations in the entry.
 */
export class WorkBound {
  /** The peak size of all data. It bounds `reclaim`, which reads the pages of collections that are already deleted. */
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

/**
 * The highest cost of parsing any session that the entry saves or patches. One command may overrun the budget by that
 * much.
 */
function widestParseBytes(machine: SessionMachine, entry: LogEntry): number {
  let widest = 0;
  for (const command of commandsOf(entry, operationCodes.save, operationCodes.patch)) {
    const record = 'id' in command ? machine.get(command.id) : undefined;
    if (record === undefined) continue;
    const count = { fields: 0, values: 0 };
    // A collection's members count twice: once for assembling its pages, and once for parsing.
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

/**
 * A session's record lists the names of its changed and removed fields, which an `access` command rewrites but session
 * sizes omit. Returns the total size of these names for the entry's `access` commands.
 */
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
