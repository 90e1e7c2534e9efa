/**
 * Searches depth-first for an order of one key's operations that explains every response (Wing and Gong 1993).
 *
 * An operation is required if it certainly took effect, and optional otherwise. Each move appends one operation to the
 * order. An operation must wait for all required operations that returned before it was called. If the model accepts no
 * move, the search backtracks.
 *
 * A configuration (the set of ordered operations and the resulting state) is explored only once (Lowe 2017). A move is
 * also pruned if it replaces a value that a remaining operation read, or creates a higher revision than a remaining
 * operation saw.
 */
import type { KeyHistory, PreparedOperation } from './key-history.ts';
import type { SessionModel, SessionState } from './session-model.ts';
import { TriedConfigurations } from './tried-configurations.ts';

/** The deepest dead end of the search. */
export interface PartialOrder {
  /** As many operations as can be put in order. */
  readonly order: readonly PreparedOperation[];
  readonly state: SessionState;
  /** The candidates for the next position, none of which fits. */
  readonly blocked: readonly PreparedOperation[];
}

export type SearchResult = (
  | { readonly verdict: 'linearizable' }
  | { readonly verdict: 'violation'; readonly furthest: PartialOrder }
  | { readonly verdict: 'undecided' }
) & { /** How many configurations the search visited. */ readonly configurations: number };

interface Move {
  readonly operation: PreparedOperation;
  readonly next: SessionState;
}

interface Step {
  readonly before: SessionState;
  readonly fromNsBefore: number;
  readonly moves: readonly Move[];
  /** Index of the move being tried. */
  moveNumber: number;
}

/** The required operations that may be ordered next, and their earliest return time. */
interface Front {
  readonly candidates: readonly PreparedOperation[];
  readonly untilNs: number;
}

/** @param configurationsMax the search budget; each configuration costs a few microseconds */
export function searchOrder(key: KeyHistory, model: SessionModel, configurationsMax: number): SearchResult {
  let furthest: PartialOrder = { order: [], state: model.absent, blocked: [] };
  let configurations = 0;
  for (const beginning of model.initialStates(key)) {
    const result = new Search(key, model, beginning).run(configurationsMax - configurations);
    configurations += result.configurations;
    if (result.verdict !== 'violation') return { ...result, configurations };
    if (result.furthest.order.length >= furthest.order.length) furthest = result.furthest;
  }
  return { verdict: 'violation', furthest, configurations };
}

class Search {
  readonly #model: SessionModel;
  readonly #operations: readonly PreparedOperation[];
  /** Required operations not yet ordered, as a linked list by call time. Index `#operations.length` is the sentinel. */
  readonly #following: Int32Array;
  readonly #previous: Int32Array;
  /**
   * The optional operations, grouped by effect. The search tries only a group's earliest member that is not yet in the
   * order, because it fits wherever a later one would.
   */
  readonly #optional: readonly (readonly PreparedOperation[])[];
  readonly #optionalUsed: number[];
  readonly #classOf: ReadonlyMap<PreparedOperation, number>;
  /** For each write, by number: how many required operations that saw its value are not yet in the order. */
  readonly #readersLeft: Int32Array;
  /**
   * Required operations that have a `revisionAtMost`, an upper bound on the key's revision before they run, sorted by
   * it. `#lowestBound` scans from index `#boundsMet`, which advances past operations that are already in the order.
   */
  readonly #bounds: readonly PreparedOperation[];
  #boundsMet = 0;
  readonly #tried: TriedConfigurations;
  readonly #order: Move[] = [];
  #state: SessionState;
  /** The latest call time among the ordered operations. The next operation cannot take effect before it. */
  #fromNs = -Infinity;
  #requiredLeft: number;
  #furthest: PartialOrder | undefined;

  constructor({ operations }: KeyHistory, model: SessionModel, beginning: SessionState) {
    this.#model = model;
    this.#operations = operations;
    this.#state = beginning;
    const required = operations.filter(({ isRequired }) => isRequired);
    this.#requiredLeft = required.length;
    const end = operations.length;
    this.#following = new Int32Array(end + 1);
    this.#previous = new Int32Array(end + 1);
    let last = end;
    for (const { number } of required) {
      this.#following[last] = number;
      this.#previous[number] = last;
      last = number;
    }
    this.#following[last] = end;
    this.#previous[end] = last;
    this.#optional = classesOfEffect(operations);
    this.#optionalUsed = this.#optional.map(() => 0);
    this.#classOf = new Map(this.#optional.flatMap((members, index) => members.map((member) => [member, index])));
    this.#readersLeft = new Int32Array(end);
    for (const { sees, isRefused } of required) {
      if (sees >= 0 && !isRefused) this.#readersLeft[sees] = (this.#readersLeft[sees] ?? 0) + 1;
    }
    this.#bounds = required
      .filter(({ revisionAtMost }) => revisionAtMost !== null)
      .sort((left, right) => bound(left) - bound(right));
    this.#tried = new TriedConfigurations(
      end,
      required.map(({ number }) => number),
    );
  }

  run(configurationsMax: number): SearchResult {
    const path: Step[] = [];
    let configurations = 0;
    for (; this.#requiredLeft > 0; configurations += 1) {
      if (configurations >= configurationsMax) return { verdict: 'undecided', configurations };
      const moves = this.#moves();
      path.push({ before: this.#state, fromNsBefore: this.#fromNs, moves, moveNumber: -1 });
      while (!this.#tryNext(path.at(-1))) {
        path.pop();
        if (path.length > 0) continue;
        return { verdict: 'violation', furthest: this.#furthest ?? this.#partialOrder([]), configurations };
      }
    }
    return { verdict: 'linearizable', configurations };
  }

  /** Undoes the current move of `step` and makes its next one. Returns false if none is left. */
  #tryNext(step: Step | undefined): boolean {
    if (step === undefined) return false;
    const tried = step.moves[step.moveNumber];
    if (tried !== undefined) this.#undo(tried, step);
    step.moveNumber += 1;
    const move = step.moves[step.moveNumber];
    if (move !== undefined) this.#make(move);
    return move !== undefined;
  }

  #make(move: Move): void {
    const { operation, next } = move;
    this.#order.push(move);
    this.#state = next;
    this.#fromNs = Math.max(this.#fromNs, operation.callNs);
    if (!operation.isRequired) {
      this.#countOptional(operation, 1);
      return;
    }
    this.#requiredLeft -= 1;
    this.#tried.add(operation.number);
    this.#link(this.#previous[operation.number] ?? 0, this.#following[operation.number] ?? 0);
    this.#countReader(operation, -1);
    while (this.#isOrdered(this.#bounds[this.#boundsMet])) this.#boundsMet += 1;
  }

  #undo({ operation }: Move, { before, fromNsBefore }: Step): void {
    this.#order.pop();
    this.#state = before;
    this.#fromNs = fromNsBefore;
    if (!operation.isRequired) {
      this.#countOptional(operation, -1);
      return;
    }
    this.#requiredLeft += 1;
    this.#tried.remove(operation.number);
    // Put the operation back in the linked list. Its own links are still valid, since moves are undone in reverse
    // order.
    const { number } = operation;
    this.#following[this.#previous[number] ?? 0] = number;
    this.#previous[this.#following[number] ?? 0] = number;
    this.#countReader(operation, 1);
    while (this.#boundsMet > 0 && !this.#isOrdered(this.#bounds[this.#boundsMet - 1])) this.#boundsMet -= 1;
  }

  /**
   * The possible next moves. Returns none if the search has visited this configuration, or one that allowed all of its
   * moves.
   */
  #moves(): readonly Move[] {
    const front = this.#front();
    const results = front.candidates.map((operation) => this.#results(this.#state, operation, front, this.#fromNs));
    for (const [index, operation] of front.candidates.entries()) {
      // An operation that never changes the state can go first if it fits now, so no alternative needs trying.
      if (operation.isPassive && results[index]?.includes(this.#state)) return [{ operation, next: this.#state }];
    }
    if (!this.#tried.isNew(this.#state, this.#optionalUsed)) return [];
    const moves = front.candidates.flatMap((operation, index) =>
      (results[index] ?? []).map((next): Move => ({ operation, next })),
    );
    // Heuristic: operations that returned first usually took effect first.
    moves.sort((left, right) => left.operation.returnNs - right.operation.returnNs);
    moves.push(...this.#optionalMoves(front, results));
    if (moves.length === 0 && this.#order.length > (this.#furthest?.order.length ?? -1)) {
      this.#furthest = this.#partialOrder(front.candidates);
    }
    return moves;
  }

  #front(): Front {
    const candidates: PreparedOperation[] = [];
    const end = this.#operations.length;
    let untilNs = Infinity;
    for (let number = this.#following[end] ?? end; number !== end; number = this.#following[number] ?? end) {
      const operation = this.#operations[number];
      if (operation === undefined || operation.callNs > untilNs) break;
      candidates.push(operation);
      untilNs = Math.min(untilNs, operation.returnNs);
    }
    return { candidates, untilNs };
  }

  /** The possible states after `operation`, except those that make a remaining operation impossible. */
  #results(
    state: SessionState,
    operation: PreparedOperation,
    { untilNs }: Front,
    fromNs: number,
  ): readonly SessionState[] {
    const from = Math.max(fromNs, operation.callNs);
    const results = this.#model.step(state, operation, from, Math.min(untilNs, operation.returnNs));
    if (results.length === 0 || results[0] === state) return results;
    if (operation.isRequired && operation.rev !== null && this.#lowestBound(operation) < operation.rev) return [];
    const isReader = operation.isRequired && !operation.isRefused && operation.sees === state.writer;
    const readersLeft = (this.#readersLeft[state.writer] ?? 0) - (isReader ? 1 : 0);
    // No value is written twice. If this value were replaced now, its remaining readers could never be ordered.
    return readersLeft > 0 ? results.filter(({ writer }) => writer === state.writer) : results;
  }

  /** The lowest `revisionAtMost` of the unordered operations, apart from `operation`. */
  #lowestBound(operation: PreparedOperation): number {
    for (let index = this.#boundsMet; index < this.#bounds.length; index += 1) {
      const other = this.#bounds[index];
      if (other !== undefined && other !== operation && !this.#isOrdered(other)) return bound(other);
    }
    return Infinity;
  }

  /**
   * The moves that add an optional operation, such as a write of unknown outcome. The operation is tried now only if:
   * - it changes the result of a candidate in `front`, or of another optional operation; or
   * - it returned before a candidate was called, and so cannot follow that candidate.
   *
   * In any other case, it can be postponed or omitted.
   */
  #optionalMoves(front: Front, results: readonly (readonly SessionState[])[]): readonly Move[] {
    const available = this.#optional.flatMap((members, index) => {
      const operation = members[this.#optionalUsed[index] ?? 0];
      if (operation === undefined || operation.callNs > front.untilNs || operation.returnNs < this.#fromNs) return [];
      return [operation];
    });
    const moves: Move[] = [];
    for (const operation of available) {
      const fromNs = Math.max(this.#fromNs, operation.callNs);
      for (const next of this.#results(this.#state, operation, front, this.#fromNs)) {
        if (next === this.#state) continue;
        const helps = (other: PreparedOperation, without: readonly SessionState[]) =>
          this.#results(next, other, front, fromNs).some((state) => !without.includes(state));
        if (
          front.candidates.some(({ callNs }) => callNs > operation.returnNs) ||
          front.candidates.some((other, index) => helps(other, results[index] ?? [])) ||
          available.some(
            (other) => other !== operation && helps(other, this.#results(this.#state, other, front, fromNs)),
          )
        ) {
          moves.push({ operation, next });
        }
      }
    }
    return moves;
  }

  #partialOrder(blocked: readonly PreparedOperation[]): PartialOrder {
    return { order: this.#order.map(({ operation }) => operation), state: this.#state, blocked };
  }

  #link(left: number, right: number): void {
    this.#following[left] = right;
    this.#previous[right] = left;
  }

  #isOrdered(operation: PreparedOperation | undefined): boolean {
    return operation !== undefined && this.#tried.has(operation.number);
  }

  #countReader({ sees, isRefused }: PreparedOperation, by: number): void {
    if (sees >= 0 && !isRefused) this.#readersLeft[sees] = (this.#readersLeft[sees] ?? 0) + by;
  }

  #countOptional(operation: PreparedOperation, by: number): void {
    const index = this.#classOf.get(operation) ?? 0;
    this.#optionalUsed[index] = (this.#optionalUsed[index] ?? 0) + by;
  }
}

function bound({ revisionAtMost }: PreparedOperation): number {
  return revisionAtMost ?? Infinity;
}

/** Groups the optional operations by effect, keeping their call order. */
function classesOfEffect(operations: readonly PreparedOperation[]): readonly (readonly PreparedOperation[])[] {
  const classes = new Map<string, PreparedOperation[]>();
  for (const operation of operations) {
    if (operation.isRequired || operation.isOver) continue;
    const { source, number, sees } = operation;
    const ttlMs = 'ttlMs' in source ? source.ttlMs : null;
    const keepTtl = 'keepTtl' in source && source.keepTtl === true;
    const expectRev = source.op === 'cas' ? source.expectRev : undefined;
    const expects = source.op === 'cas' && source.expect !== undefined;
    // An operation gets its own group if it has a response, or if another operation read or expected its value.
    const own = operation.isReferred || source.status === 'ok' ? number : '';
    const effect = [source.op, ttlMs ?? '', keepTtl, expects, sees, expectRev ?? '', own].join(' ');
    const members = classes.get(effect);
    if (members === undefined) classes.set(effect, [operation]);
    else members.push(operation);
  }
  return [...classes.values()];
}
