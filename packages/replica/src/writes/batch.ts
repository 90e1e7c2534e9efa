/** A batch holds the commands that become one log entry. Each proposal of a batch is called a copy. */
import { type BatchCommand, type Failure, operationCodes, type ReplyTarget, transferMs } from '@holdfast/protocol';

/** The caller that waits for one command's result. */
export interface Waiter {
  readonly target: ReplyTarget;
  readonly number: number;
  readonly deadlineMs: number;
  /** From this time on, the command must not enter the log. */
  readonly expiresAtMs: number;
}

export interface Batch {
  readonly number: number;
  /**
   * `execute` requests (Redis commands) get separate batches, because the leader replaces them with the writes they
   * produce. A batch waits on the leader as a whole, so bulk work, such as scripts, is kept apart from the rest.
   */
  readonly kind: 'writes' | 'requests' | 'bulk';
  commands: BatchCommand[];
  /** Index-aligned with `commands`; undefined once answered. */
  waiters: (Waiter | undefined)[];
  sizeBytes: number;
  /** The minimum state machine version that the commands need. */
  version: number;
  /** When the first command was added. */
  readonly openedAtMs: number;
  earliestDeadlineMs: number;
  /** The positions of the commands left out when the batch is proposed again, in the order in which they were dropped. */
  readonly omitted: number[];
  /** When the batch was last passed to Raft. If undefined, it never was, and cannot be in any log. */
  proposedAtMs: number | undefined;
  /** When to propose the batch again, unless it has been applied by then. */
  resendAtMs: number;
  /** This node appended the batch to its own log as leader, so only a leader change can lose it. */
  isAppended: boolean;
  /** How many times the batch was passed to Raft. Each copy may be committed. */
  copies: number;
}

export interface Postponed {
  readonly command: BatchCommand;
  readonly waiter: Waiter;
  readonly version: number;
}

/**
 * Fails the commands that have expired, or whose clients have given up. It may not be known yet whether a client still
 * waits. Its command then moves to `postponed`, unless the batch was proposed before: in that case the whole batch
 * waits.
 * @returns the time at which a proposal of the remaining commands expires, or `later` if the batch must wait
 */
export function consultSenders(
  batch: Batch,
  nowMs: number,
  leaderSinceMs: number,
  postponed: Postponed[],
): number | 'later' {
  const graceMs = transferMs(batch.sizeBytes);
  let expiresAtMs = Number.POSITIVE_INFINITY;
  let mustWait = false;
  for (let position = 0; position < batch.waiters.length; position += 1) {
    const command = batch.commands[position];
    const waiter = batch.waiters[position];
    if (command === undefined || waiter === undefined) continue;
    const isExpired = waiter.expiresAtMs <= nowMs;
    const { sender, sinceMs = nowMs } = waiter.target;
    const given = isExpired ? 'never' : sender?.validity(nowMs, leaderSinceMs, graceMs, nowMs - sinceMs);
    const validity = given ?? waiter.expiresAtMs;
    if (typeof validity === 'number') expiresAtMs = Math.min(expiresAtMs, waiter.expiresAtMs, validity + graceMs);
    else if (validity === 'later' && batch.proposedAtMs !== undefined) mustWait = true;
    else {
      batch.waiters[position] = undefined;
      if (validity === 'later') postponed.push({ command, waiter, version: batch.version });
      else waiter.target.fail(waiter.number, isExpired ? lateFailure(batch, position) : withdrawnFailure(batch));
    }
  }
  return mustWait ? 'later' : expiresAtMs;
}

/**
 * Aligns an applied entry's replies with `batch.commands`. The entry may come from any proposal of the batch, and later
 * proposals omit more commands. `batch.omitted` only grows, so an entry that is n commands short lacks the first n of
 * that list.
 * @param logged the commands of the applied entry
 */
export function alignReplies<Reply>(
  batch: Batch,
  replies: readonly Reply[],
  logged: readonly BatchCommand[],
): readonly (Reply | undefined)[] {
  if (batch.omitted.length === 0) return replies;
  // When the leader executes a batch of Redis requests, it may add its own commands to the entry. Ignore them: only
  // they lack an `identity`.
  const isExecution = batch.commands[0]?.operationCode === operationCodes.execute;
  const proposed = isExecution ? logged.filter(({ identity }) => identity !== undefined) : logged;
  const absent = new Set(batch.omitted.slice(0, batch.commands.length - proposed.length));
  let next = 0;
  return batch.commands.map((_, position) => (absent.has(position) ? undefined : replies[next++]));
}

/** The commands to include when the batch is next proposed: those whose callers still wait. */
export function awaitedCommands(batch: Batch): readonly BatchCommand[] {
  const { commands, waiters, omitted } = batch;
  if (!waiters.includes(undefined)) return commands;
  const known = new Set(omitted);
  for (const [position, waiter] of waiters.entries())
    if (waiter === undefined && !known.has(position)) omitted.push(position);
  return commands.filter((_, position) => waiters[position] !== undefined);
}

/**
 * The failure of a write that its client abandoned. It avoids the codes of `lateFailure`, which make this node forward
 * requests to a peer. After a proposal, it is a real timeout, but the client's, whose duration this node does not know.
 */
function withdrawnFailure(batch: Batch): Failure {
  return batch.proposedAtMs === undefined
    ? { code: 'UNREACHABLE', addresses: [], problem: 'the write waited too long for a leader; nothing was written' }
    : { code: 'TIMEOUT', timeoutMs: 0 };
}

export function lateFailure(batch: Batch, position: number): Failure {
  if (batch.proposedAtMs === undefined) {
    return { code: 'NO_QUORUM', problem: 'timed out waiting for a leader with a quorum; nothing was written' };
  }
  const identity = batch.commands[position]?.identity;
  return {
    code: 'OUTCOME_UNKNOWN',
    requestId: identity === undefined ? '' : `${Buffer.from(identity.clientId).toString('hex')}:${identity.sequence}`,
  };
}
