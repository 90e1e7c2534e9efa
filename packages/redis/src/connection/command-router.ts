import { type RequestService, writeCost } from '@holdfast/frontend';
import type { Waiter } from '../blocking/waiter.ts';
import type { Waiters } from '../blocking/waiters.ts';
import { type BlockingPop, Call } from '../commands/call.ts';
import type { Command, CommandGroup, ConnectionCommand } from '../commands/definition.ts';
import { idsOfKeys } from '../commands/key-positions.ts';
import { commandOf, executableOf } from '../commands/table.ts';
import { failWatch } from '../commands/transactions.ts';
import { Abort } from '../execution/interruptions.ts';
import { Pipeline } from '../execution/pipeline.ts';
import {
  LateWrite,
  OutcomeUnknown,
  pastKeyLimit,
  replyErrorOf,
  replyOrError,
  TOO_LONG,
} from '../execution/problems.ts';
import type { RunDispatcher } from '../execution/run-dispatcher.ts';
import { areReads, type Outcome, type Unit } from '../execution/unit.ts';
import { queued, type Reply, ReplyError } from '../protocol/reply.ts';
import type { RequestReader } from '../protocol/request-reader.ts';
import { TrackedUnit } from '../tracking/tracked-unit.ts';
import type { ClientSession } from './client-session.ts';
import { CommandMeter, type MeteredCommand } from './command-meter.ts';
import { authorize, bringsPassword, NO_QUORUM, needsQuorum, refusalOf } from './refusal.ts';
import { RepeatGuard } from './repeat-guard.ts';
import type { ReplyQueue } from './reply-queue.ts';
import { Transaction } from './transaction.ts';

/** If a client half-closes this soon after sending a blocking command, it is assumed to still expect the reply. */
const HALF_CLOSE_MS = 250;

export interface CommandRouterPorts {
  readonly requests: RequestService;
  readonly dispatcher: RunDispatcher;
  readonly waiters: Readonly<Record<'pops' | 'streams', Waiters>>;
  /** Schedules a flush of the connection, which also resumes reading. */
  readonly wake: () => void;
  /** The node has closed the connection, or will after the pending replies. */
  readonly isClosing: () => boolean;
}

/** Decides how each command of one connection runs: at once, in the pipeline, in a transaction, or alone. */
export class CommandRouter {
  /** The blocking command in progress. */
  waiter: Waiter | undefined;
  readonly #session: ClientSession;
  readonly #reader: RequestReader;
  readonly #replies: ReplyQueue;
  readonly #ports: CommandRouterPorts;
  readonly #pipeline: Pipeline;
  readonly #meter: CommandMeter;
  readonly #repeats = new RepeatGuard();
  /** Starts a command that is waiting for all earlier replies. */
  #next: (() => void) | undefined;
  #pauses = 0;
  #pendingReplies = 0;
  /** Set while publishes or subscription changes are pending. Commands outside that group wait, except PING. */
  #group: CommandGroup | undefined;
  /** Whether the client's last INFO arrived while the node was cut off from the quorum. */
  #knowsOutage = false;

  constructor(session: ClientSession, reader: RequestReader, replies: ReplyQueue, ports: CommandRouterPorts) {
    this.#session = session;
    this.#reader = reader;
    this.#replies = replies;
    this.#ports = ports;
    this.#pipeline = new Pipeline(ports.dispatcher, ports.requests);
    this.#meter = new CommandMeter(session, ports.requests);
  }

  /** No further request may be taken for now. */
  get isBlocked(): boolean {
    return this.#next !== undefined || this.#pauses > 0 || this.waiter !== undefined || this.#pipeline.isFull;
  }

  get isIdle(): boolean {
    return this.#replies.length === 0 && this.#next === undefined && this.waiter === undefined;
  }

  /** Call after a socket read, so that its commands are timed from then. */
  onRead(): void {
    this.#meter.takenAtMs = this.#session.lastReadAtMs;
  }

  /** Submits the pipeline's next batch of commands. */
  advance(isClientGone: boolean): void {
    this.#meter.takenAtMs = Number.NaN;
    if (isClientGone) {
      this.#pipeline.skipReads();
      this.waiter?.cancel();
    }
    this.#pipeline.advance();
  }

  /** Turns LOADING into ERR if it could make a client library resend writes that were already executed. */
  errorToSend(error: Reply): Reply {
    return this.#repeats.filter(error, this.#reader.waitingBytes > 0 && this.#session.principal !== undefined);
  }

  /** Starts the command that waited for the earlier replies, if they have been sent. */
  onFlushed(): void {
    this.#meter.takenAtMs = Number.NaN;
    const next = this.#next;
    if (next !== undefined && this.#replies.length === 0) {
      this.#next = undefined;
      next();
    }
    if (this.isIdle && this.#reader.waitingBytes === 0) this.#repeats.endPipeline();
    if (this.waiter === undefined || !this.#session.isEnding) return;
    if (this.#ports.isClosing() || this.#session.idleMs > HALF_CLOSE_MS) this.waiter.cancel();
    else this.waiter.unblock(undefined);
  }

  /** Drops the commands that have not started. */
  discard(): void {
    this.#next = undefined;
    this.#pipeline.discard();
    this.waiter?.cancel();
  }

  /** Handles the request that the reader returned last. */
  take(args: readonly Buffer[]): void {
    if (!this.#session.login.isUndecided || bringsPassword(args)) {
      this.#take(args);
      return;
    }
    const decided = this.#session.login.decide().then(
      () => this.#ports.isClosing() || this.#take(args),
      (error) => {
        this.#replies.add(replyErrorOf(error, true), this.#session.version);
        // After a failed SELECT, MULTI or WATCH, close the connection, or later commands would run without its effect.
        if (/^(select|multi|watch)$/i.test(String(args[0]))) this.#session.close();
      },
    );
    this.#pauseFor(decided);
  }

  #take(args: readonly Buffer[]): void {
    const name = args[0] ?? Buffer.alloc(0);
    const command = commandOf(name);
    // Other commands wait for pending publishes or subscription changes. PING does not, because a subscriber's health
    // check would then delay its next SUBSCRIBE.
    if (this.#group !== undefined && command?.name !== 'ping' && groupOf(command, args) !== this.#group) {
      this.#next = () => this.#take(args);
      return;
    }
    this.#session.tracker?.onRequest(command?.name);
    this.#meter.received(command?.name, this.#reader.requestBytes);
    if (this.#reader.isTruncated) {
      this.#reject(command, new Abort(TOO_LONG));
      return;
    }
    if (this.#session.transaction !== undefined && this.#replies.length > 0)
      this.#session.transaction.isPipelined = true;
    const refusal = refusalOf(command, args, this.#session);
    if (command === undefined || refusal !== undefined) {
      if (this.#session.transaction !== undefined) this.#session.transaction.isBroken = true;
      this.#meter.rejected();
      this.#reply(new ReplyError(refusal ?? ''));
      // As in Redis, close on an HTTP request: a web page could use one to attack a loopback port.
      if (/^(post|host:)$/i.test(name.toString('latin1'))) this.#session.close();
      return;
    }
    this.#session.lastCommand = command.name;
    if (command.name === 'info') this.#knowsOutage = this.#session.server.backend.isCutOff();
    if (needsQuorum(command) && this.#session.server.backend.isCutOff()) {
      this.#failAtOnce(command);
      return;
    }
    this.#meter.accepted();
    this.#repeats.taken(command);
    const isQueued = command.kind !== 'connection' || command.inTransaction !== 'unqueued';
    const transaction = isQueued ? this.#session.transaction : undefined;
    try {
      authorize(command, args, this.#session);
      if (command.kind === 'keys') this.#bind(this.#callOf(args, command), command.bind?.(args, this.#session));
      else if (transaction !== undefined) this.#queue(transaction, command, args);
      else if (command.kind === 'connection') this.#runConnectionCommand(command, args);
      else {
        const { requester, database: number, server } = this.#session;
        this.#alone(
          async () => command.run({ requester, number, cluster: server.cluster, cursors: server.shared.cursors }, args),
          [],
        );
      }
    } catch (error) {
      this.#refuse(error, transaction);
    }
  }

  /**
   * Fails a command while the node has no quorum. Normally it disconnects, the only signal that all libraries treat as
   * an outage. It sends an error instead in two cases:
   * - The client sent INFO during the outage, as ioredis does on reconnecting. Disconnecting such a client would make
   *   it reconnect and resend forever.
   * - The pipeline has a write that may have been executed, which a library would resend after a disconnect.
   */
  #failAtOnce(command: Command): void {
    if (this.#knowsOutage || this.#repeats.hasWrites) {
      this.#reject(command, new ReplyError(NO_QUORUM));
      return;
    }
    this.#meter.rejected();
    this.#session.close();
  }

  /** Refuses a command that Redis would have accepted. */
  #reject(command: Command | undefined, error: Error): void {
    const { transaction } = this.#session;
    this.#meter.rejected();
    if (command?.name === 'watch' && transaction === undefined) failWatch(this.#session);
    this.#refuse(error, transaction);
  }

  #refuse(error: unknown, transaction: Transaction | undefined): void {
    if (transaction !== undefined && error instanceof Abort) {
      transaction.addRefused(error);
      this.#reply(queued);
      return;
    }
    if (transaction !== undefined) transaction.isBroken = true;
    this.#reply(replyErrorOf(error, true));
  }

  #callOf(args: readonly Buffer[], command = executableOf(args[0] ?? Buffer.alloc(0))): Call {
    const { requester, database } = this.#session;
    return new Call(requester, command, args, idsOfKeys(command, args, database), database);
  }

  #bind(call: Call, bound: Call['args'] | Promise<Call['args']> | undefined): void {
    if (!(bound instanceof Promise)) {
      this.#call(bound === undefined ? call : this.#callOf(bound));
      return;
    }
    this.#pauseFor(
      bound
        .then((args) => this.#ports.isClosing() || this.#call(this.#callOf(args)))
        .catch((error) => this.#refuse(error, this.#session.transaction)),
    );
  }

  #pauseFor(work: Promise<unknown>): void {
    this.#pauses += 1;
    const resume = (): void => {
      this.#pauses -= 1;
      this.#ports.wake();
    };
    work.then(resume, resume);
  }

  #call(call: Call): void {
    const { inParts, blocking } = call.command;
    const { requestBytes } = this.#reader;
    const pop = this.#session.transaction === undefined ? blocking?.(call) : undefined;
    if (this.#session.transaction !== undefined) {
      this.#session.transaction.add(call, requestBytes);
      this.#reply(queued);
    } else if (pop !== undefined) {
      this.#block(call, pop);
    } else if (inParts !== undefined && call.hasTooManyKeys) {
      this.#alone(async () => inParts(call), [call]);
    } else {
      const calls = [call];
      this.#enter(calls, undefined, requestBytes, this.#open(this.#meter.start(calls)));
    }
  }

  /** Runs a blocking command alone. It reserves no reply slot while it waits, so that pushes still reach the client. */
  #block(call: Call, pop: BlockingPop): void {
    if (call.hasTooManyKeys) throw pastKeyLimit();
    const { requestBytes: sizeBytes } = this.#reader;
    let command = this.#meter.start([call]);
    const onWake = (): void => {
      // Do not count the time spent blocked as waiting for a reply. A client that closes after a long wait is assumed
      // to have timed out, and its pending writes are dropped.
      this.#session.sender.onProgress(this.#ports.requests.clock.monotonicMs());
      this.#meter.takenAtMs = Number.NaN;
      command = this.#meter.start([call]);
    };
    const onDone = (reply: Reply | undefined): void => {
      this.waiter = undefined;
      if (reply === undefined) this.#session.close();
      else this.#open(command)(reply);
    };
    this.#next = () => {
      this.waiter = this.#ports.waiters[pop.type === 'stream' ? 'streams' : 'pops'].add({
        ...pop,
        call,
        version: this.#session.version,
        sizeBytes,
        onWake,
        onDone,
      });
      this.#ports.requests.resources.memory.allocated(this.waiter.heldBytes);
    };
    if (this.#replies.length === 0) this.#ports.wake();
  }

  #runConnectionCommand(command: ConnectionCommand, args: readonly Buffer[]): void {
    const group = groupOf(command, args);
    if (group !== undefined) {
      const start = (): void => {
        this.#group = group;
        this.#await(async () => command.run(this.#session, args), group === 'messages' ? [] : undefined, true);
      };
      if (this.#pendingReplies === 0 || this.#group === group) start();
      else this.#next = start;
      return;
    }
    // MULTI, SELECT and the like only affect later requests, so they need not wait. `#execute` keeps EXEC in order.
    const waits = command.inTransaction === undefined && !this.#pipeline.isIdle && command.isImmediate?.(args) !== true;
    if (command.isAlone === true || waits) {
      this.#alone(async () => command.run(this.#session, args));
      return;
    }
    const result = command.run(this.#session, args);
    if (result instanceof Promise) this.#await(() => result);
    else if (result instanceof Transaction) this.#execute(result);
    else this.#reply(result as Reply);
  }

  #execute(transaction: Transaction): void {
    const { calls, watched, sizeBytes, refusal } = transaction;
    if (!transaction.hasDeferred && refusal === undefined) {
      const settle = this.#open(this.#meter.start(calls, sizeBytes));
      this.#enter(calls, watched, sizeBytes, (result) => settle(transaction.replyOf(result)));
      return;
    }
    this.#alone(async () => {
      const result =
        refusal ??
        (await new Promise<Reply>((resolve) =>
          this.#enter(calls, watched, sizeBytes, resolve, transaction.hasClientCommand),
        ));
      if (Array.isArray(result)) return transaction.finish(result, this.#ports.requests.clock);
      this.#session.database = transaction.databaseBefore;
      return transaction.replyOf(result);
    }, calls);
  }

  #queue(transaction: Transaction, command: Command, args: readonly Buffer[]): void {
    if (command.kind !== 'connection' || command.inTransaction === 'atomic') {
      this.#call(this.#callOf(args));
      return;
    }
    transaction.hasClientCommand ||= command.name === 'client';
    const run = (): Reply => command.run(this.#session, args);
    const early = command.inTransaction === 'early' ? replyOrError(run) : undefined;
    if (early instanceof Promise) this.#pauseFor(early);
    if (groupOf(command, args) === 'messages') transaction.messages.add(run);
    transaction.add(early === undefined ? run : () => early, this.#reader.requestBytes);
    this.#reply(queued);
  }

  /** Adds the calls to the pipeline. Their reply slot must be the last one opened. */
  #enter(
    calls: Unit['calls'],
    watched: Unit['watched'],
    sizeBytes: number,
    done: (reply: Reply) => void,
    hasClientCommand = false,
  ): void {
    const isTracked = hasClientCommand || this.#session.tracker !== undefined;
    const tracked = isTracked ? new TrackedUnit(this.#session, calls, hasClientCommand) : undefined;
    if (tracked !== undefined) this.#replies.afterLast(tracked.onReplied);
    const { requester } = this.#session;
    const settle = (outcome: Outcome): void => {
      const { reply, publications } = outcome;
      if (tracked !== undefined) tracked.outcome = outcome;
      done(reply);
      if (publications === undefined) return;
      for (const publication of publications) this.#session.server.cluster.deliver(requester, publication);
    };
    this.#pipeline.add({
      requester,
      calls,
      watched,
      version: this.#session.version,
      tracking: tracked?.tracking,
      isNoTouch: this.#session.isNoTouch,
      sizeBytes,
      cost: areReads(calls) ? 0 : writeCost(sizeBytes),
      settle,
    });
  }

  /** Runs a command after all earlier commands, and makes later commands wait for it. */
  #alone(run: () => Promise<Reply>, calls?: Unit['calls']): void {
    this.#next = () => {
      this.#await(run, calls, true);
      this.#next = () => {};
    };
    if (this.#replies.length === 0) this.#ports.wake();
  }

  /** Reserves the reply slot first, so that the reply precedes the messages that the command causes. */
  #await(run: () => Promise<Reply>, calls?: Unit['calls'], isAlone = false): void {
    const settle = this.#open(this.#meter.start(calls), isAlone);
    run().then(settle, (error) => settle(replyErrorOf(error, false)));
  }

  /** Reserves the position of the current command's reply, and returns the function that fills it. */
  #open(command: MeteredCommand, isAlone = false): (reply: Reply) => void {
    const slot = this.#replies.open(this.#session.version, command.queuedBytes + command.receivedBytes);
    const writes = this.#repeats.opened();
    const { tracker } = this.#session;
    const requester = tracker && command.calls && this.#session.requester;
    this.#pendingReplies += 1;
    return (reply) => {
      this.#pendingReplies -= 1;
      if (this.#pendingReplies === 0) this.#group = undefined;
      this.#repeats.settled(writes, reply);
      // Do not count a slow command such as KEYS toward the wait for later replies. A client that closes after a long
      // wait is assumed to have timed out, and its pending writes are dropped.
      if (isAlone && !(reply instanceof ReplyError))
        this.#session.sender.onProgress(this.#ports.requests.clock.monotonicMs());
      // HELLO replies in the version that it selects.
      if (isAlone) slot.version = this.#session.version;
      if (requester !== undefined)
        slot.condition = tracker?.ownWrites.conditionFor(requester, command.stats?.name ?? '', command.calls ?? []);
      this.#replies.settle(slot, reply, this.#meter.replied(reply, command));
      if (!(reply instanceof OutcomeUnknown || reply instanceof LateWrite)) return;
      this.discard();
      this.#session.close();
    };
  }

  #reply(reply: Reply): void {
    this.#replies.add(reply, this.#session.version, this.#meter.replied(reply));
  }
}

function groupOf(command: Command | undefined, args: readonly Buffer[]): CommandGroup | undefined {
  return command?.kind === 'connection' ? command.group?.(args) : undefined;
}
