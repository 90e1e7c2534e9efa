import type { Clock } from '@holdfast/base';
import type { Call } from '../commands/call.ts';
import { Abort } from '../execution/interruptions.ts';
import type { WatchedKey } from '../execution/keyspace.ts';
import { isLoading, replyErrorOf, withoutRetry } from '../execution/problems.ts';
import { REQUEST_BYTES_MAX } from '../protocol/limits.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { replyBytes } from '../protocol/reply-size.ts';

export const COMMANDS_MAX = 100_000;
/**
 * Limits the total size of a transaction's replies to connection commands, such as PING or INFO. The limit is low,
 * because the reply to COMMAND takes many times its encoded size in memory.
 */
const DEFERRED_BYTES_MAX = 4 * 1_048_576;
/** Connection commands yield to the event loop after this long. */
const SLICE_MS = 20;

type Deferred = () => Reply | Promise<Reply>;

/** The commands between MULTI and EXEC. */
export class Transaction {
  /** The deferred commands that publish. Consecutive ones do not wait for each other's replies. */
  readonly messages = new Set<Deferred>();
  /** A command was refused: nothing will be executed. */
  isBroken = false;
  /** The client sent a command of this transaction without waiting for the replies to all earlier commands. */
  isPipelined = false;
  /** A queued CLIENT command may turn on tracking or caching for the transaction's own reads. */
  hasClientCommand = false;
  /** Restored if the transaction does not execute, to undo a queued SELECT. */
  readonly databaseBefore: number;
  readonly calls: Call[] = [];
  /** Set by EXEC. */
  watched: readonly WatchedKey[] = [];
  sizeBytes = 0;
  /**
   * Connection commands except WAIT, by position. They run once, on this node, after the commit. Some, such as SELECT,
   * run when queued, and only their reply is deferred.
   */
  readonly #deferred = new Map<number, Deferred>();
  #count = 0;
  #abort: Abort | undefined;

  constructor(databaseBefore: number) {
    this.databaseBefore = databaseBefore;
  }

  /** Queues a command. Once the transaction is too large, commands are counted but not stored, and EXEC fails. */
  add(command: Call | Deferred, sizeBytes: number): void {
    this.sizeBytes += sizeBytes;
    this.#count += 1;
    if (this.#isTooLarge) return;
    if (typeof command === 'function') this.#deferred.set(this.#count - 1, command);
    else this.calls.push(command);
  }

  /**
   * Records a command that exceeds a Holdfast limit. Clients expect QUEUED, as from Redis, so the error is held until
   * EXEC.
   */
  addRefused(abort: Abort): void {
    this.#count += 1;
    this.#abort ??= abort;
  }

  get #isTooLarge(): boolean {
    return this.#count > COMMANDS_MAX || this.sizeBytes > REQUEST_BYTES_MAX;
  }

  get refusal(): Abort | undefined {
    if (!this.#isTooLarge) return this.#abort;
    return new Abort(
      `ERR a transaction has at most ${COMMANDS_MAX} commands and ${REQUEST_BYTES_MAX} bytes: nothing was written`,
    );
  }

  get hasDeferred(): boolean {
    return this.#deferred.size > 0;
  }

  /**
   * The reply to EXEC. After an abort, pipelining clients get a single error, because ioredis ignores errors inside the
   * array. Clients that wait for each QUEUED get an array of errors, because phpredis hangs otherwise.
   */
  replyOf(result: Reply): Reply {
    return result instanceof Abort && !this.isPipelined && this.#count <= 10 * COMMANDS_MAX
      ? new Array<Reply>(this.#count).fill(result)
      : result;
  }

  /** Runs the deferred commands, and merges their replies with `results`, the replies to `calls`. */
  async finish(results: readonly Reply[], clock: Clock): Promise<Reply> {
    const replies: (Reply | Promise<Reply>)[] = [];
    let publishing: Promise<Reply> | undefined;
    let sizeBytes = 0;
    let untilMs = clock.monotonicMs() + SLICE_MS;
    let refusal: ReplyError | undefined;
    for (let next = 0; replies.length < this.#count;) {
      const run = this.#deferred.get(replies.length);
      if (run === undefined) replies.push(results[next++] ?? null);
      else if (sizeBytes > DEFERRED_BYTES_MAX) {
        refusal ??= new ReplyError(
          `ERR not executed: the replies to connection commands exceed ${DEFERRED_BYTES_MAX} bytes: send it outside MULTI`,
        );
        replies.push(refusal);
      } else {
        if (this.messages.has(run)) {
          publishing = replyOfDeferred(run);
          replies.push(publishing);
        } else {
          await publishing;
          const reply = await replyOfDeferred(run);
          replies.push(reply);
          sizeBytes += replyBytes(reply);
        }
        if (clock.monotonicMs() < untilMs) continue;
        await new Promise<void>((resolve) => clock.after(0, resolve));
        untilMs = clock.monotonicMs() + SLICE_MS;
      }
    }
    return Promise.all(replies);
  }
}

async function replyOfDeferred(run: Deferred): Promise<Reply> {
  try {
    return await run();
  } catch (error) {
    // The transaction has committed, so no client may take this error as a reason to send it again.
    const reply = replyErrorOf(error, true);
    return isLoading(reply) ? withoutRetry(reply) : reply;
  }
}
