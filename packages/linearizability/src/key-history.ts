/**
 * Prepares one key's operations for the search for a linearization order: matches reads to writes, and infers which
 * writes took effect by when.
 */
import { HistoryError, isWrite, type Operation, type WriteOperation } from './history.ts';

/** An operation that took effect, or may have. */
export interface PreparedOperation {
  /** Index in `KeyHistory.operations`. */
  readonly number: number;
  readonly source: Operation;
  readonly callNs: number;
  /**
   * The latest time at which the operation can have taken effect. If its outcome is unknown, this is when another
   * operation's response first revealed the effect, or infinity if none did.
   */
  returnNs: number;
  /** False if a valid order may omit the operation. */
  isRequired: boolean;
  /** Answered with a conflict or "no such session". */
  readonly isRefused: boolean;
  /** The operation changes no state, wherever it is ordered. */
  readonly isPassive: boolean;
  /** Index of the write whose value this operation read or expected; `NOBODY` if there is none. */
  sees: number;
  /** Another operation read or expected the value that this one writes. */
  isReferred: boolean;
  /** The operation was called before the start of a truncated history, so the initial state may hold its value. */
  readonly isBefore: boolean;
  /** The operation returned before the start of a truncated history, so the search leaves it out. */
  readonly isOver: boolean;
  /** For an unknown outcome, the operation that proves that this one took effect. */
  shownBy: PreparedOperation | undefined;
  /** The revision in the response, or the one that readers of this write saw; null if unknown. */
  rev: number | null;
  readonly deleted: number | null;
  /**
   * An upper bound on the key's revision just before this operation, or null. It is the returned revision or a
   * successful `cas`'s expected revision, whichever is lower. A write with a higher revision must be ordered later.
   */
  readonly revisionAtMost: number | null;
}

/** The value of `sees` for an operation that is matched to no write. */
const NOBODY = -3;

/** A response that no order can explain. */
export interface Contradiction {
  readonly reader: Operation;
  /** The operations that prove that `reader` took effect, if its own outcome is unknown. */
  readonly evidence: readonly Operation[];
  /** The failed or refused write of the value that `reader` observed, if any. */
  readonly writer: Operation | undefined;
  readonly reason: string;
}

export interface KeyHistory {
  /** Sorted by call time. */
  readonly operations: readonly PreparedOperation[];
  readonly contradiction: Contradiction | undefined;
  /** The history's start was cut off, so the initial state is unknown. */
  readonly isPartial: boolean;
}

/**
 * @param sources all operations of one key
 * @param beginNs starts the history at this time, in an unknown state. Writes that had returned by then only supply
 *   possible initial values, and those in flight may already have taken effect. By default, the key starts absent.
 * @throws {HistoryError} if two writes have the same value
 */
export function prepareKey(sources: readonly Operation[], beginNs = -Infinity): KeyHistory {
  const isPartial = beginNs !== -Infinity;
  const writes = writesByValue(sources);
  const operations = sources
    .filter(mayHaveEffect)
    .sort((left, right) => left.callNs - right.callNs || left.returnNs - right.returnNs)
    .map((source, number) => prepare(source, number, beginNs));
  const numberOf = new Map(operations.map(({ source, number }) => [source, number]));

  // If an operation took effect, so did the write whose value it observed. That write may be a `cas` that observed an
  // earlier write, so repeat until nothing changes.
  const certain = operations.filter(({ isRequired }) => isRequired);
  for (let reader = certain.pop(); reader !== undefined; reader = certain.pop()) {
    const value = valueRead(reader);
    if (value === undefined) continue;
    const writer = writes.get(value);
    const number = writer === undefined ? undefined : numberOf.get(writer);
    const written = number === undefined ? undefined : operations[number];
    if (written === undefined || written.isRefused) {
      const contradiction = {
        reader: reader.source,
        evidence: evidenceOf(reader),
        writer,
        reason: whyUnwritten(writer),
      };
      return { operations, contradiction, isPartial };
    }
    reader.sees = written.number;
    written.isReferred = true;
    if (written.source.status === 'info' && !written.isBefore) {
      if (!written.isRequired || reader.returnNs < written.returnNs) certain.push(written);
      written.isRequired = true;
      written.shownBy ??= reader;
      written.returnNs = Math.min(written.returnNs, reader.returnNs);
    }
  }
  matchExpectations(operations, writes, numberOf);
  inferRevisions(operations);
  return { operations, contradiction: undefined, isPartial };
}

/** Failed operations, and reads without a response, do not constrain the order. */
function mayHaveEffect({ op, status }: Operation): boolean {
  return status === 'ok' || (status === 'info' && op !== 'get');
}

function prepare(source: Operation, number: number, beginNs: number): PreparedOperation {
  const isBefore = source.callNs <= beginNs;
  const isKnown = source.status === 'ok';
  const output = isKnown ? source.output : undefined;
  if (isKnown && output === undefined) throw new HistoryError(`a completed ${source.op} has no output`);
  const rev = output?.rev ?? null;
  const isRefused = output?.ok === false;
  const expectRev = source.op === 'cas' && isKnown && !isRefused ? (source.expectRev ?? null) : null;
  return {
    number,
    source,
    callNs: source.callNs,
    returnNs: isKnown ? source.returnNs : Infinity,
    isRequired: isKnown && !isBefore,
    isRefused,
    isPassive: isRefused || source.op === 'get' || output?.deleted === 0,
    sees: NOBODY,
    isReferred: false,
    shownBy: undefined,
    isBefore,
    isOver: isKnown && source.returnNs <= beginNs,
    rev,
    deleted: output?.deleted ?? null,
    revisionAtMost: rev === null ? expectRev : Math.min(rev, expectRev ?? rev),
  };
}

function writesByValue(sources: readonly Operation[]): Map<string, WriteOperation> {
  const writes = new Map<string, WriteOperation>();
  for (const source of sources) {
    if (!isWrite(source)) continue;
    if (writes.has(source.value)) {
      throw new HistoryError(`two operations of ${source.key} write ${JSON.stringify(source.value)}`);
    }
    writes.set(source.value, source);
  }
  return writes;
}

/** The value that the operation returned, or that a `cas` must have found in order to succeed. */
function valueRead({ source, isRefused }: PreparedOperation): string | undefined {
  if (isRefused) return undefined;
  if (source.op === 'get' || source.op === 'delete') return source.output?.value;
  return source.op === 'cas' ? source.expect : undefined;
}

/**
 * For each `cas` that was refused or has an unknown outcome, sets `sees` to the write of the expected value. The search
 * needs that to decide whether the comparison matches.
 */
function matchExpectations(
  operations: readonly PreparedOperation[],
  writes: ReadonlyMap<string, WriteOperation>,
  numberOf: ReadonlyMap<Operation, number>,
): void {
  for (const operation of operations) {
    const { source } = operation;
    if (source.op !== 'cas' || source.expect === undefined || operation.sees !== NOBODY) continue;
    const writer = writes.get(source.expect);
    const written = operations[(writer === undefined ? undefined : numberOf.get(writer)) ?? -1];
    if (written === undefined) continue;
    operation.sees = written.number;
    written.isReferred = true;
  }
}

/**
 * A write of unknown outcome gets the revision that its readers saw, unless a `touch` may have created a newer revision
 * by changing the TTL.
 */
function inferRevisions(operations: readonly PreparedOperation[]): void {
  if (operations.some(({ source }) => source.op === 'touch' && (source.ttlMs ?? null) !== null)) return;
  for (const { source, sees, rev } of operations) {
    const written = source.op === 'get' ? operations[sees] : undefined;
    if (written !== undefined && written.rev === null) written.rev = rev;
  }
}

function evidenceOf(reader: PreparedOperation): Operation[] {
  const evidence: Operation[] = [];
  for (let shown = reader.shownBy; shown !== undefined; shown = shown.shownBy) evidence.push(shown.source);
  return evidence;
}

function whyUnwritten(writer: Operation | undefined): string {
  if (writer === undefined) return 'nobody wrote that value';
  if (writer.status === 'fail') return 'the write of that value failed and cannot have been applied';
  return 'the write of that value was refused';
}
