/** Shrinks a key's non-linearizable history to a small counterexample. */
import { isWrite, type Operation } from './history.ts';
import { type KeyHistory, prepareKey } from './key-history.ts';
import { type PartialOrder, searchOrder } from './search.ts';
import { SessionModel, type Tolerance } from './session-model.ts';

/** A weakened history of one key, in which only some outcomes count as known. */
export interface SmallestViolation {
  /** The operations whose responses contradict each other. */
  readonly certain: readonly Operation[];
  /** The remaining writes, which may have produced the values that `certain` observed. See `weaken` for their outcomes. */
  readonly assumed: readonly Operation[];
  readonly key: KeyHistory;
  /** The longest valid partial linearization; undefined if an observed value was never written. */
  readonly furthest: PartialOrder | undefined;
}

/** How many search states one shrinking attempt may visit, and all attempts together (a fraction of a second). */
const CONFIGURATIONS_OF_ONE = 3_000;
const CONFIGURATIONS_OF_ALL = 60_000;

/**
 * Shrinks the history in three steps, each of which preserves the violation:
 * 1. Cut off as much of the end as possible.
 * 2. Cut off as much of the start as possible. The rest must be a violation from any initial state.
 * 3. Drop unneeded responses in halves, quarters and so on (delta debugging, Zeller and Hildebrandt 2002).
 *
 * @returns undefined if no attempt confirmed a violation within the search budget
 */
export function smallestViolation(
  operations: readonly Operation[],
  tolerance: Tolerance,
): SmallestViolation | undefined {
  let smallest: SmallestViolation | undefined;
  let configurationsLeft = CONFIGURATIONS_OF_ALL;
  const isViolation = (certain: readonly Operation[], beginNs: number, endNs: number): boolean => {
    const weakened = weaken(operations, new Set(certain), beginNs, endNs);
    const key = prepareKey(weakened, beginNs);
    const model = new SessionModel(tolerance);
    const configurationsMax = Math.min(CONFIGURATIONS_OF_ONE, configurationsLeft);
    const result = key.contradiction === undefined ? searchOrder(key, model, configurationsMax) : undefined;
    configurationsLeft -= result?.configurations ?? 0;
    if (result !== undefined && result.verdict !== 'violation') return false;
    const assumed = weakened.filter((operation) => !certain.includes(operation));
    smallest = { certain, assumed, key, furthest: result?.furthest };
    return true;
  };
  const completed = operations
    .filter(({ status }) => status === 'ok')
    .sort((left, right) => left.returnNs - right.returnNs);
  const timeOf = (count: number) => completed[count - 1]?.returnNs ?? -Infinity;

  const end = firstIndex(completed.length, (count) => isViolation(completed.slice(0, count), -Infinity, timeOf(count)));
  const endNs = timeOf(end);
  const since = (beginNs: number) => completed.slice(0, end).filter(({ callNs }) => callNs > beginNs);
  const begin = firstIndex(end, (count) => !isViolation(since(timeOf(count)), timeOf(count), endNs));
  const beginNs = timeOf(begin - 1);

  let certain = since(beginNs);
  for (let size = certain.length >>> 1; size >= 1; size >>>= 1) {
    for (let start = certain.length - size; start > -size; start -= size) {
      const [from, to] = [Math.max(start, 0), start + size];
      const fewer = certain.filter((_, index) => index < from || index >= to);
      if (isViolation(fewer, beginNs, endNs)) certain = fewer;
    }
  }
  return smallest;
}

/** Binary search for the smallest count in 1..`last` that satisfies the monotonic `holds`; `last` if none does. */
function firstIndex(last: number, holds: (count: number) => boolean): number {
  let [below, found] = [0, last];
  while (found - below > 1) {
    const middle = (below + found) >>> 1;
    if (holds(middle)) found = middle;
    else below = middle;
  }
  return found;
}

/**
 * Weakens the history by forgetting responses. For each operation outside `certain`, the first matching rule applies:
 * - A read, or any operation called after `endNs`, is dropped.
 * - A write that had failed by `endNs` is kept unchanged. So is a completed write that was called by `beginNs`.
 * - Any other write gets an unknown outcome.
 */
function weaken(
  operations: readonly Operation[],
  certain: ReadonlySet<Operation>,
  beginNs: number,
  endNs: number,
): Operation[] {
  return operations.flatMap((operation): Operation[] => {
    const { op, status, callNs, returnNs } = operation;
    if (certain.has(operation)) return [operation];
    if (op === 'get' || callNs > endNs) return [];
    const isAsItWas = status === 'info' || (status === 'fail' ? returnNs <= endNs : callNs <= beginNs);
    if (isAsItWas) return [operation];
    const { output: _forgotten, ...rest } = operation;
    return [{ ...rest, status: 'info' }];
  });
}

/** The writes whose value a reader returned or expected. */
export function writersOf(readers: readonly Operation[], writes: readonly Operation[]): Operation[] {
  const values = new Set<string | undefined>();
  for (const reader of readers) {
    values.add(reader.output?.value);
    if (reader.op === 'cas') values.add(reader.expect);
  }
  return writes.filter((operation) => isWrite(operation) && values.has(operation.value));
}
