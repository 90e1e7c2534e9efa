/** Executes consecutive units on one view of the state. Local reads, the leader and guarded writes all use it. */
import type { Clock } from '@holdfast/base';
import type { StateView } from '@holdfast/protocol';
import type { Call } from '../commands/call.ts';
import { nullList, type Reply, ReplyError } from '../protocol/reply.ts';
import { Abort, ListingNeeded } from './interruptions.ts';
import { type ExecutionEnvironment, Keyspace, type Listings } from './keyspace.ts';
import { replyErrorOf } from './problems.ts';
import type { Outcome, Unit } from './unit.ts';

/** A run starts no further unit after this long, or after this many bytes beyond those of its first. */
const sliceMs = 20;
const sliceBytes = 524_288;
const transactionMsMax = 2_000;

export interface RunContext {
  readonly view: StateView;
  readonly clock: Clock;
  readonly environment: ExecutionEnvironment;
  readonly listings?: Listings;
}

/**
 * Executes the first units, at least one. Nothing is ever undone: after an abort, or if the result is past a limit, fewer
 * units are executed on a fresh keyspace. A unit that fails alone gets the error as its reply, and writes nothing.
 * @param finish builds the result, and throws if that is past a limit
 */
export function executeRun<Result>(
  units: readonly Unit[],
  context: RunContext,
  finish: (outcomes: readonly Outcome[], keyspace: Keyspace) => Result,
): Result | ListingNeeded {
  const { view, clock, environment, listings } = context;
  const untilMs = clock.monotonicMs() + sliceMs;
  const aborted: Outcome[] = [];
  for (let count = units.length; ; ) {
    const keyspace = new Keyspace(view, environment, listings);
    const outcomes = [...aborted];
    let isExecuted = false;
    try {
      executeSlice(units.slice(aborted.length, aborted.length + count), keyspace, clock, outcomes);
      isExecuted = true;
      return finish(outcomes, keyspace);
    } catch (error) {
      const completed = outcomes.length - aborted.length;
      if (isExecuted && completed === 0) throw error;
      count = isExecuted ? completed >> 1 : completed;
      if (error instanceof ListingNeeded) {
        if (outcomes.length === 0) return error;
      } else if (count === 0) {
        aborted.push({ reply: error instanceof Abort ? error : new Abort(replyErrorOf(error, true).message) });
        if (clock.monotonicMs() < untilMs) count = 1;
      }
    }
  }
}

function executeSlice(units: readonly Unit[], keyspace: Keyspace, clock: Clock, outcomes: Outcome[]): void {
  const untilMs = clock.monotonicMs() + sliceMs;
  let bytesMax: number | undefined;
  for (const unit of units) {
    const reply = executeUnit(unit, keyspace, clock);
    outcomes.push({ reply, publications: keyspace.takePublications() });
    bytesMax ??= keyspace.sizeBytes + sliceBytes;
    if (reply instanceof Uint8Array) bytesMax -= reply.length;
    if (keyspace.sizeBytes > bytesMax || clock.monotonicMs() >= untilMs) return;
  }
}

function executeUnit({ calls, watched }: Unit, keyspace: Keyspace, clock: Clock): Reply {
  if (watched === undefined) return calls[0] === undefined ? null : executeCall(calls[0], keyspace);
  if (watched.some((key) => keyspace.hasChanged(key))) return nullList;
  const untilMs = clock.monotonicMs() + transactionMsMax;
  return calls.map((call) => {
    if (clock.monotonicMs() < untilMs) return executeCall(call, keyspace);
    throw new Abort(`ERR the transaction ran longer than ${transactionMsMax} ms, and nothing was written: split it`);
  });
}

/** As in Redis, an error does not undo what went before it. */
function executeCall(call: Call, keyspace: Keyspace): Reply {
  try {
    return call.run(keyspace);
  } catch (error) {
    if (error instanceof ReplyError && !(error instanceof Abort)) return error;
    throw error;
  }
}
