/** Executes consecutive units (commands, scripts or transactions) on one view of the state, locally or on the leader. */
import { type Clock, Threshold } from '@holdfast/base';
import { IdMap, limits, StallNoticeNeeded, type StateView } from '@holdfast/protocol';
import type { Call } from '../commands/call.ts';
import { workOf } from '../commands/collections/work-limit.ts';
import { REPLY_BYTES_MAX } from '../protocol/limits.ts';
import { nullList, type Reply, ReplyError } from '../protocol/reply.ts';
import { replyBytes } from '../protocol/reply-size.ts';
import { Abort, AdmissionNeeded, ListingNeeded } from './interruptions.ts';
import { type ExecutionEnvironment, Keyspace, type Listings } from './keyspace.ts';
import { LapTimer } from './lap-timer.ts';
import type { OnGrowth } from './memory-use.ts';
import { paced, waivePause } from './pacing.ts';
import { pastByteLimit, pastKeyLimit, replyErrorOf } from './problems.ts';
import { exemptMs } from './short-scripts.ts';
import { type Execution, isPastLimit, recordExecution } from './slow-units.ts';
import { bulkArguments, LOCAL_STALL_MS, requestStall, STALL_TICKS_MAX, StallNoticePending } from './stalls.ts';
import { isRead, type Outcome, type Unit } from './unit.ts';

/**
 * A batch starts no further command after `SLICE_MS`, or once its replies plus the values read or written exceed
 * `sliceBytes`. The values that the first command uses are not counted.
 */
const SLICE_MS = 20;
const sliceBytes = new Threshold('redis.sliceBytes', 524_288, [1, 128]);
/**
 * The leader's shorter slice ends a batch only after this share of its commands. The rest is sent and decoded again, which
 * would otherwise take most of the time if the sender does not shorten its batches.
 */
const EXECUTED_SHARE_MIN = 1 / 4;
/**
 * A transaction's time limit on the leader, in Raft ticks, unless followers were warned. A transaction that outlasted
 * the election timeout of 10 ticks would depose the leader, and its retry would depose the next leader too.
 */
const LEADER_TICKS_MAX = 8;
const TICK_MS_MIN = 50;
const LOCAL_MS_MAX = 2_000;
/**
 * A read-only transaction on the local replica is interrupted after this long. The node warns its clients that it may
 * block, so that they do not presume it dead, and then restarts the transaction.
 */
const localNoticeMs = new Threshold('redis.localNoticeMs', 100, [0, 5]);

export interface RunContext {
  readonly view: StateView;
  readonly clock: Clock;
  readonly environment: ExecutionEnvironment;
  readonly listings?: Listings;
}

/**
 * Executes a prefix of `units`, at least one. A `Keyspace` buffers their writes, and cannot undo a single unit. So
 * after an abort or an oversized result, it is discarded, and fewer units are executed on a fresh one. A unit that
 * fails even alone gets the error as its reply, and writes nothing.
 * @param finish builds the result, and throws if it exceeds a limit
 * @throws {StallNoticePending | AdmissionNeeded} on the leader only
 * @throws {StallNoticeNeeded} in a local read only
 */
export function executeRun<Result>(
  units: readonly Unit[],
  context: RunContext,
  finish: (outcomes: readonly Outcome[], keyspace: Keyspace) => Result,
  onGrowth?: OnGrowth,
): Result | ListingNeeded {
  const { view, clock, environment, listings } = context;
  const untilMs = clock.monotonicMs() + SLICE_MS;
  const aborted: Outcome[] = [];
  for (let count = units.length; ;) {
    const keyspace = new Keyspace(view, environment, listings, onGrowth);
    const outcomes = [...aborted];
    const executions: Execution[] = [];
    let isExecuted = false;
    try {
      executeSlice(units.slice(aborted.length, aborted.length + count), keyspace, clock, outcomes, executions);
      isExecuted = true;
      return finish(outcomes, keyspace);
    } catch (error) {
      const completed = outcomes.length - aborted.length;
      if (isExecuted && completed === 0) throw error;
      count = isExecuted ? completed >> 1 : completed;
      if (error instanceof ListingNeeded) {
        if (outcomes.length === 0) return error;
      } else if ([StallNoticePending, StallNoticeNeeded, AdmissionNeeded].some((type) => error instanceof type)) {
        if (outcomes.length === 0) throw error;
      } else if (count === 0) {
        const unit = units[aborted.length];
        const reply = error instanceof Abort ? error : new Abort(replyErrorOf(error, true).message);
        aborted.push({ reply });
        const [execution] = executions;
        // A read whose reply is merely too large for the log has not failed yet; see below.
        if (execution !== undefined && !(execution.reply !== undefined && view.leader && isRead(execution.unit))) {
          execution.reply = reply;
          execution.isPastLimit = isPastLimit(error);
        }
        // Stop after an aborted read: the client's node retries it locally, without the log's size limit, and later
        // commands must not overtake it.
        if (unit !== undefined && !isRead(unit) && clock.monotonicMs() < untilMs) count = 1;
      }
    } finally {
      // Only now is the outcome known, because `finish` checks further limits.
      for (const execution of executions) recordExecution(execution);
    }
  }
}

function executeSlice(
  units: readonly Unit[],
  keyspace: Keyspace,
  clock: Clock,
  outcomes: Outcome[],
  executions: Execution[],
): void {
  let startMs = clock.monotonicMs();
  const untilMs = startMs + SLICE_MS;
  const yieldAtMs = startMs + (keyspace.view.leader?.scheduler?.sliceMs(exemptMs(units)) ?? SLICE_MS);
  let firstBytes: number | undefined;
  let repliesBytes = 0;
  for (const unit of units) {
    let reply: Reply;
    keyspace.readIds = unit.tracking && new IdMap();
    keyspace.isNoTouch = unit.isNoTouch === true;
    keyspace.guard?.beginUnit();
    try {
      reply = executeUnit(unit, keyspace, clock);
    } catch (error) {
      executions.push({ unit, durationMs: clock.monotonicMs() - startMs, reply: undefined, isPastLimit: false });
      throw error;
    }
    const endMs = clock.monotonicMs();
    executions.push({ unit, durationMs: endMs - startMs, reply, isPastLimit: false });
    startMs = endMs;
    const sizeBytes = replyBytes(reply);
    checkReplyBytes(sizeBytes, keyspace);
    const reads = keyspace.readIds && { ids: [...keyspace.readIds.keys()], revision: keyspace.view.revision };
    outcomes.push({ reply, publications: keyspace.takePublications(), reads });
    firstBytes ??= keyspace.sizeBytes;
    repliesBytes += sizeBytes;
    if (sliceBytes.isExceededBy(keyspace.sizeBytes - firstBytes + repliesBytes) || endMs >= untilMs) return;
    if (endMs >= yieldAtMs && outcomes.length >= EXECUTED_SHARE_MIN * units.length) return;
  }
}

function executeUnit({ calls, watched }: Unit, keyspace: Keyspace, clock: Clock): Reply {
  const { view, environment } = keyspace;
  const count = calls.reduce((sum, { args }) => sum + args.length, watched?.length ?? 0);
  const isBulk = bulkArguments.isReachedBy(count) && requestStall(view);
  if (watched === undefined) return calls[0] === undefined ? null : executeCall(calls[0], keyspace, clock);
  if (watched.some((key) => keyspace.hasChanged(key))) return nullList;
  const tickMs = Math.max(environment.tickMs ?? 0, TICK_MS_MIN);
  const limitMs = view.leader === undefined ? LOCAL_MS_MAX : tickMs * (isBulk ? STALL_TICKS_MAX : LEADER_TICKS_MAX);
  const watch = new LapTimer(clock);
  let sizeBytes = 0;
  return calls.map((call) => {
    // The slowest command does not count: one pause of the process must not fail a short transaction.
    const totalMs = watch.lap();
    const elapsedMs = totalMs - watch.longestLapMs;
    if (view.isStallAnnounced === false && localNoticeMs.isExceededBy(totalMs)) {
      waivePause(clock);
      throw new StallNoticeNeeded(LOCAL_STALL_MS);
    }
    if (elapsedMs > limitMs) {
      // If the CPU time is within the limit, the host is merely busy, so ask the followers to delay elections, and
      // extend the limit.
      const capMs = watch.cpuMs() <= limitMs && requestStall(view) ? tickMs * STALL_TICKS_MAX : limitMs;
      if (elapsedMs > capMs) {
        throw new Abort(`ERR the transaction ran longer than ${capMs} ms, and nothing was written: split it`);
      }
    }
    const reply = executeCall(call, keyspace, clock);
    sizeBytes += replyBytes(reply);
    checkReplyBytes(sizeBytes, keyspace);
    return reply;
  });
}

/**
 * Rejects oversized replies before they are copied. The limit is lower on the leader, where replies go into the Raft
 * log.
 */
function checkReplyBytes(sizeBytes: number, { view, environment }: Keyspace): void {
  if (view.leader !== undefined && sizeBytes > limits.commandBytesMax) throw pastByteLimit();
  const sizeBytesMax = Math.min(REPLY_BYTES_MAX, environment.valueBytesMax?.sizeBytesMax ?? REPLY_BYTES_MAX);
  if (sizeBytes > sizeBytesMax) {
    throw new Abort(`ERR the reply exceeds the limit of ${sizeBytesMax} bytes: request less data at once`);
  }
}

/** As in Redis, an error does not undo earlier commands. */
function executeCall(call: Call, keyspace: Keyspace, clock: Clock): Reply {
  if (keyspace.view.leader !== undefined && !call.isRead && call.hasTooManyKeys) throw pastKeyLimit();
  try {
    if (!call.mayBeSlow) return call.run(keyspace);
    return paced(
      clock,
      () => call.run(keyspace),
      () => workOf(keyspace, call).isLarge,
    );
  } catch (error) {
    if (error instanceof ReplyError && !(error instanceof Abort)) return error;
    throw error;
  }
}
