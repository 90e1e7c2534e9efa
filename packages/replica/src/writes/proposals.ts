import { Threshold } from '@holdfast/base';
import type { WriteParts } from '@holdfast/monitoring';
import {
  type BatchCommand,
  type BatchHeader,
  batchCommandBytes,
  encodeBatch,
  type Failure,
  isPermanent,
  limits,
  type Operation,
  operationCodes,
  type ReplyTarget,
  type RequestIdentity,
  timeouts,
  transferMs,
} from '@holdfast/protocol';
import { deferral, firstVersion, type Reply, refuseAbove } from '@holdfast/sessions';
import {
  alignReplies,
  awaitedCommands,
  type Batch,
  consultSenders,
  lateFailure,
  type Postponed,
  type Waiter,
} from './batch.ts';
import { isLarge, PendingLimits } from './pending-limits.ts';

const batchBytesMax = new Threshold('replica.batchBytes', limits.batchBytesMax, [64, 4_096]);
/** Own batches proposed and not yet applied at most. What arrives meanwhile makes the next batch larger. */
const batchesInFlightMax = new Threshold('replica.batchesInFlight', 32, [1, 2]);
/** The same while the event loop is busy. */
const BUSY_BATCHES_IN_FLIGHT_MAX = 4;
/** With so many commands under way the next batch is let grow, but for no longer than this and a tick. */
const COMMANDS_OF_LOAD = 4;
const GROW_MAX_MS = 10;
/** A command expires with its whole batch. So if its sender limits each copy, a short timeout counts as this long. */
const EXPIRY_MS_MIN = 1_000;

/** What Raft says to a proposal. */
export type ProposeOutcome = 'appended' | 'forwarded' | 'no-leader' | 'overloaded';

export interface ProposalsPorts {
  readonly self: { readonly nodeId: number; readonly incarnation: number };
  readonly nowMs: () => number;
  readonly logTimeMs: () => number;
  /** CPU time is scarce, so larger batches are worth a wait. */
  readonly isBusy: () => boolean;
  /** See `MemoryPressure`. */
  readonly queueScale?: number;
  /** The version of the state machine in force, and the one that a command needs. */
  readonly activeVersion: () => number;
  readonly versionOf: (operationCode: number, body: Uint8Array) => number;
  /** The names of the members that keep the cluster from its next version. */
  readonly awaitedMembers?: (() => readonly string[]) | undefined;
  /** Refuses a command that the active version would apply wrongly. */
  readonly legacyRefusal?: (operationCode: number, body: Uint8Array) => Failure | undefined;
  /** The result of a write that this node has applied, whoever proposed it. */
  readonly replyTo?: (identity: RequestIdentity) => Reply | undefined;
  /** Hands one entry payload to Raft, here or at the leader. */
  readonly propose: (payload: Uint8Array) => ProposeOutcome;
  /** Something waits to be flushed at the end of this turn. */
  readonly wake: () => void;
  readonly writeParts: WriteParts;
  /** When the entry that is being applied was known to be committed. */
  readonly committedAtMs: () => number;
}

/**
 * Writes on their way: all commands of one turn become one log entry, and the node that
 * received them answers when it applies that entry. The same commands are proposed again, under the same request
 * identities, after a leader change or a silence; the state machine applies each once.
 *
 * No command is proposed after it has expired, or without its sender's consent. Until the leader stamps an entry, its time
 * is the earliest expiry of its commands, in log time.
 */
export class Proposals {
  /** The number of commands that were ever queued. */
  submitted = 0;
  readonly #ports: ProposalsPorts;
  /** Batches not yet handed to Raft, oldest first; only the last of each kind is still open. */
  #queue: Batch[] = [];
  readonly #inFlight = new Map<number, Batch>();
  /** Commands that were taken out of a queued batch because their senders said `later`. Each tick queues them again. */
  readonly #postponed: Postponed[] = [];
  #leaderSinceMs = Number.NEGATIVE_INFINITY;
  #nextNumber = 1;
  readonly #pending: PendingLimits;
  #isClosed = false;

  constructor(ports: ProposalsPorts) {
    this.#ports = ports;
    this.#pending = new PendingLimits(ports.queueScale);
  }

  /** What was taken in and has no outcome yet. */
  get sizeBytes(): number {
    return this.#pending.sizeBytes;
  }

  /** Queues one command; its outcome goes to `target`. Refuses at once when too much waits already. */
  submit(
    identity: RequestIdentity | undefined,
    operationCode: number,
    body: Uint8Array,
    timeoutMs: number,
    target: ReplyTarget,
    number: number,
  ): void {
    const command = { identity, operationCode, body };
    const unavailable = this.#isClosed ? stopping : this.#pending.refusal(command);
    if (unavailable !== undefined) {
      target.fail(number, unavailable);
      return;
    }
    const version = this.#ports.versionOf(operationCode, body);
    const refusal =
      refuseAbove(this.#ports.activeVersion(), version, this.#ports.awaitedMembers) ??
      this.#ports.legacyRefusal?.(operationCode, body);
    if (refusal !== undefined) {
      target.fail(number, refusal);
      return;
    }
    const sinceMs = target.sinceMs ?? this.#ports.nowMs();
    const deadlineMs = sinceMs + timeoutMs;
    const expiresAtMs = target.sender === undefined ? deadlineMs : Math.max(deadlineMs, sinceMs + EXPIRY_MS_MIN);
    this.#enqueue(command, { target, number, deadlineMs, expiresAtMs }, version);
    this.submitted += 1;
    this.#ports.wake();
  }

  #enqueue(command: BatchCommand, waiter: Waiter, version: number): void {
    const sizeBytes = batchCommandBytes(command);
    const batch = this.#openBatch(sizeBytes, command.operationCode === operationCodes.execute);
    batch.commands.push(command);
    batch.waiters.push(waiter);
    batch.sizeBytes += sizeBytes;
    batch.version = Math.max(batch.version, version);
    if (waiter.deadlineMs < batch.earliestDeadlineMs) batch.earliestDeadlineMs = waiter.deadlineMs;
    this.#pending.add(command);
  }

  #enqueuePostponed(): void {
    for (const { command, waiter, version } of this.#postponed.splice(0)) this.#enqueue(command, waiter, version);
  }

  /** An entry without commands: once applied, log time has passed every earlier reading of it. */
  submitTime(timeoutMs: number, applied: () => void, failed: (failure: Failure) => void): void {
    if (this.#isClosed) {
      failed(stopping);
      return;
    }
    const batch = this.#newBatch();
    const deadlineMs = this.#ports.nowMs() + timeoutMs;
    batch.earliestDeadlineMs = deadlineMs;
    const target: ReplyTarget = { reply: applied, fail: (_number, failure) => failed(failure) };
    batch.waiters.push({ target, number: 0, deadlineMs, expiresAtMs: Number.POSITIVE_INFINITY });
    // A full batch: nothing may be added to it.
    batch.sizeBytes = limits.batchBytesMax;
    this.#queue.push(batch);
    this.#ports.wake();
  }

  /** Called at the end of a turn: hands over what waits, as far as the window allows. */
  flush(): void {
    while (this.#queue.length > 0 && !batchesInFlightMax.isReachedBy(this.#inFlight.size)) {
      const batch = this.#queue[0];
      if (batch === undefined || this.#mayGrow(batch)) return;
      // One at a time: a leader that has too much uncommitted drops a forwarded proposal without a reply.
      if (isLarge(batch.sizeBytes) && [...this.#inFlight.values()].some(({ sizeBytes }) => isLarge(sizeBytes))) return;
      const outcome = this.#propose(batch);
      if (outcome === 'no-leader') return;
      this.#queue.shift();
      // Deferred commands were proposed before, so they cannot be refused. `onTick` proposes them again.
      if (outcome === 'overloaded' && batch.copies === 0) {
        this.#failAll(batch, { code: 'OVERLOADED', problem: 'the leader has too many uncommitted writes' });
      } else if (outcome === 'expired') this.#drop(batch);
      else this.#inFlight.set(batch.number, batch);
    }
  }

  /** An entry was applied here: if it is one of ours, its requests are answered. */
  onApplied(header: BatchHeader, applied: readonly Reply[], logged: readonly BatchCommand[]): void {
    const { self } = this.#ports;
    if (header.originNode !== self.nodeId || header.originIncarnation !== self.incarnation) return;
    const batch = this.#inFlight.get(header.batchNumber);
    if (batch === undefined) return;
    this.#inFlight.delete(batch.number);
    this.#release(batch);
    const replies = alignReplies(batch, applied, logged);
    this.#requeueDeferred(batch, replies);
    for (const [position, waiter] of batch.waiters.entries()) {
      if (waiter === undefined) continue;
      const command = batch.commands[position];
      const reply = replies[position];
      if (command === undefined) waiter.target.reply(waiter.number, 'store', {});
      else if (reply === undefined)
        waiter.target.fail(waiter.number, { code: 'INTERNAL', problem: 'the state machine returned no reply' });
      // The node's own commands do not look at the operation.
      else if (reply.ok) waiter.target.reply(waiter.number, reply.operation as Operation, reply.answer);
      // The state machine does not remember a temporary refusal, so it may still apply another copy.
      else if (batch.copies > 1 && !isPermanent(reply.failure))
        waiter.target.fail(waiter.number, lateFailure(batch, position));
      else waiter.target.fail(waiter.number, reply.failure);
    }
    this.#time(batch);
    // A map that has grown old holds on to what was taken out of it, until all memory is searched.
    batch.commands = [];
    batch.waiters = [];
    if (this.#queue.length > 0) this.#ports.wake();
  }

  /**
   * Commands that exceeded the entry's work budget are proposed again, in their order and under their identities. They go to
   * the end of the queue, so that one client's large writes do not hold up everybody else's.
   */
  #requeueDeferred(batch: Batch, replies: readonly (Reply | undefined)[]): void {
    let rest: Batch | undefined;
    for (let position = 0; position < replies.length; position += 1) {
      const reply = replies[position];
      if (reply?.ok !== false || reply.failure !== deferral) continue;
      const [command, waiter] = [batch.commands[position], batch.waiters[position]];
      if (command === undefined || waiter === undefined) continue;
      // Another copy of the old batch may still be applied, so the new one counts as proposed.
      const { version, proposedAtMs, copies, earliestDeadlineMs, sizeBytes } = batch;
      const resendAtMs = (proposedAtMs ?? 0) + resendAfterMs(batch);
      rest ??= { ...this.#newBatch(), version, proposedAtMs, resendAtMs, copies, earliestDeadlineMs, sizeBytes };
      rest.commands.push(command);
      rest.waiters.push(waiter);
      batch.waiters[position] = undefined;
      this.#pending.add(command);
    }
    if (rest !== undefined) this.#queue.push(rest);
  }

  /** There is a new leader: what an old one did not get committed must be proposed to it. */
  onLeader(): void {
    this.#leaderSinceMs = this.#ports.nowMs();
    this.#enqueuePostponed();
    for (const batch of this.#inFlight.values()) this.#propose(batch);
    this.#ports.wake();
  }

  /** Called several times a second: answers what is past its deadline, and proposes again what seems lost. */
  onTick(): void {
    const nowMs = this.#ports.nowMs();
    this.#enqueuePostponed();
    for (const batch of [...this.#queue, ...this.#inFlight.values()]) {
      if (batch.earliestDeadlineMs <= nowMs) this.#answerLate(batch, nowMs);
    }
    this.#queue = this.#queue.filter((batch) => batch.waiters.some(isWaiting) || this.#drop(batch));
    for (const batch of this.#inFlight.values()) {
      if (!batch.waiters.some(isWaiting)) {
        this.#inFlight.delete(batch.number);
        this.#drop(batch);
      } else if (nowMs >= batch.resendAtMs) this.#propose(batch);
    }
    if (this.#queue.length > 0) this.#ports.wake();
  }

  /** The node stops: what was proposed may still happen, the rest will not. */
  close(): void {
    this.#isClosed = true;
    this.#enqueuePostponed();
    for (const batch of [...this.#queue, ...this.#inFlight.values()]) this.#answerLate(batch, Number.POSITIVE_INFINITY);
    this.#queue = [];
    this.#inFlight.clear();
  }

  /**
   * An entry costs every node as much as dozens of commands in it. So a small one does not follow larger ones at once: it
   * goes when they are through, or when it is as large. Few writers never wait for each other, and no batch waits on a node
   * that has CPU time to spare.
   */
  #mayGrow(batch: Batch): boolean {
    if (this.#inFlight.size === 0 || !this.#ports.isBusy()) return false;
    if (this.#inFlight.size >= BUSY_BATCHES_IN_FLIGHT_MAX) return true;
    if (this.#queue.length > 1) return false;
    const underWay = this.#pending.commands - batch.commands.length;
    const isSmall = underWay >= COMMANDS_OF_LOAD && batch.commands.length < underWay;
    return isSmall && this.#ports.nowMs() - batch.openedAtMs < GROW_MAX_MS;
  }

  #propose(batch: Batch): ProposeOutcome | 'expired' | 'postponed' {
    const { self } = this.#ports;
    // In this order, a pause between the two readings shortens the expiry.
    const [logTimeMs, nowMs] = [this.#ports.logTimeMs(), this.#ports.nowMs()];
    const expiresAtMs = consultSenders(batch, nowMs, this.#leaderSinceMs, this.#postponed);
    if (batch.proposedAtMs === undefined && batch.waiters.includes(undefined)) this.#removeAnswered(batch);
    if (expiresAtMs === 'later') {
      batch.resendAtMs = nowMs;
      return 'postponed';
    }
    if (!batch.waiters.some(isWaiting)) return 'expired';
    const timeMs = logTimeMs + Math.ceil(Math.min(expiresAtMs - nowMs, limits.timeoutMsMax));
    // Encoded anew each time: the leader writes its time into these bytes, and an earlier copy may be in its log.
    const payload = encodeBatch(
      { originNode: self.nodeId, originIncarnation: self.incarnation, batchNumber: batch.number, timeMs },
      awaitedCommands(batch),
      batch.version,
    );
    const outcome = this.#ports.propose(payload);
    if (outcome === 'appended' || outcome === 'forwarded') {
      batch.proposedAtMs = this.#ports.nowMs();
      batch.isAppended = outcome === 'appended';
      // The leader drops an expired copy without a reply.
      const lostAtMs = Math.min(batch.proposedAtMs + resendAfterMs(batch), expiresAtMs);
      batch.resendAtMs = batch.isAppended ? Number.POSITIVE_INFINITY : lostAtMs;
      batch.copies += 1;
    }
    return outcome;
  }

  /** `execute` requests have batches of their own, which the leader rewrites. */
  #openBatch(sizeBytes: number, isRequest: boolean): Batch {
    const last = this.#queue.findLast(
      ({ commands }) => (commands[0]?.operationCode === operationCodes.execute) === isRequest,
    );
    if (last?.copies === 0 && !batchBytesMax.isExceededBy(last.sizeBytes + sizeBytes)) return last;
    const batch = this.#newBatch();
    this.#queue.push(batch);
    return batch;
  }

  #newBatch(): Batch {
    const number = this.#nextNumber;
    // 32 bits on the wire; far more than a process can have open.
    this.#nextNumber = (number + 1) >>> 0;
    return {
      number,
      commands: [],
      waiters: [],
      sizeBytes: 0,
      version: firstVersion,
      openedAtMs: this.#ports.nowMs(),
      earliestDeadlineMs: Number.POSITIVE_INFINITY,
      omitted: [],
      proposedAtMs: undefined,
      resendAtMs: 0,
      isAppended: false,
      copies: 0,
    };
  }

  /** Of a write that another node led through, nobody here knows the parts. */
  #time({ openedAtMs, proposedAtMs, isAppended }: Batch): void {
    const { writeParts, committedAtMs, nowMs } = this.#ports;
    if (isAppended && proposedAtMs !== undefined) {
      writeParts.add(openedAtMs, proposedAtMs, committedAtMs(), nowMs());
    }
  }

  #answerLate(batch: Batch, nowMs: number): void {
    let earliestDeadlineMs = Number.POSITIVE_INFINITY;
    for (const [position, waiter] of batch.waiters.entries()) {
      if (waiter === undefined) continue;
      if (waiter.deadlineMs > nowMs) {
        earliestDeadlineMs = Math.min(earliestDeadlineMs, waiter.deadlineMs);
        continue;
      }
      batch.waiters[position] = undefined;
      // An earlier attempt of the same write may have been applied while this one waited.
      const identity = this.#isClosed ? undefined : batch.commands[position]?.identity;
      const applied = identity && this.#ports.replyTo?.(identity);
      if (applied?.ok === true) waiter.target.reply(waiter.number, applied.operation as Operation, applied.answer);
      else waiter.target.fail(waiter.number, lateFailure(batch, position));
    }
    batch.earliestDeadlineMs = earliestDeadlineMs;
    if (batch.proposedAtMs === undefined) this.#removeAnswered(batch);
  }

  /** Its callers were told that nothing was written: then nothing of theirs may go out with the rest. */
  #removeAnswered(batch: Batch): void {
    const { commands, waiters } = batch;
    batch.commands = commands.filter((command, position) => {
      if (waiters[position] !== undefined) return true;
      batch.sizeBytes -= batchCommandBytes(command);
      this.#pending.remove(command);
      return false;
    });
    batch.waiters = waiters.filter(isWaiting);
  }

  #failAll(batch: Batch, failure: Failure): void {
    this.#release(batch);
    for (const waiter of batch.waiters) waiter?.target.fail(waiter.number, failure);
  }

  #drop(batch: Batch): false {
    this.#release(batch);
    return false;
  }

  #release(batch: Batch): void {
    for (const command of batch.commands) this.#pending.remove(command);
  }
}

const stopping: Failure = { code: 'NOT_READY', problem: 'the node is stopping' };

function isWaiting(waiter: Waiter | undefined): waiter is Waiter {
  return waiter !== undefined;
}

function resendAfterMs(batch: Batch): number {
  return timeouts.resendMs + (isLarge(batch.sizeBytes) ? transferMs(batch.sizeBytes) : 0);
}
