import { type RequestService, writeCost } from '@holdfast/frontend';
import type { Waiter } from '../blocking/waiter.ts';
import type { Waiters } from '../blocking/waiters.ts';
import { type BlockingPop, Call } from '../commands/call.ts';
import type { Command, CommandGroup, ConnectionCommand, Database, DatabaseCommand } from '../commands/definition.ts';
import { idsOfKeys } from '../commands/key-positions.ts';
import { commandOf, executableOf } from '../commands/table.ts';
import { failWatch } from '../commands/transactions.ts';
import { Abort } from '../execution/interruptions.ts';
import { Pipeline } from '../execution/pipeline.ts';
import { pastKeyLimit, replyErrorOf, replyOrError, TOO_LONG } from '../execution/problems.ts';
import type { RunDispatcher } from '../execution/run-dispatcher.ts';
import { areReads, type Outcome, type Unit } from '../execution/unit.ts';
import { queued, type Reply, ReplyError } from '../protocol/reply.ts';
import type { RequestReader } from '../protocol/request-reader.ts';
import { TrackedUnit } from '../tracking/tracked-unit.ts';
import { idOf } from '../values/ids.ts';
import { Barrier } from './barrier.ts';
import type { ClientSession } from './client-session.ts';
import type { MeteredCommand } from './command-meter.ts';
import { authorize, bringsPassword, NO_QUORUM, needsQuorum, refusalOf } from './refusal.ts';
import type { ReplyQueue } from './reply-queue.ts';
import { Responder } from './responder.ts';
import { SessionQueue } from './session-queue.ts';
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

/** Decides how each command of one connection runs: at once, in the pipeline, beside it, in a transaction, or alone. */
export class CommandRouter {
  /** The blocking command in progress. */
  waiter: Waiter | undefined;
  readonly #session: ClientSession;
  readonly #reader: RequestReader;
  readonly #replies: ReplyQueue;
  readonly #ports: CommandRouterPorts;
  readonly #pipeline: Pipeline;
  readonly #barrier: Barrier;
  readonly #responder: Responder;
  #sessionQueue: SessionQueue | undefined;
  /** Set if the pending commands are publishes or subscription changes. Commands outside that group wait, except PING. */
  #group: CommandGroup | undefined;
  /** Whether the client's last INFO arrived while the node was cut off from the quorum. */
  #knowsOutage = false;

  constructor(session: ClientSession, reader: RequestReader, replies: ReplyQueue, ports: CommandRouterPorts) {
    this.#session = session;
    this.#reader = reader;
    this.#replies = replies;
    this.#ports = ports;
    this.#pipeline = new Pipeline(ports.dispatcher, ports.requests);
    this.#barrier = new Barrier(replies, ports.wake);
    this.#responder = new Responder(session, replies, ports.requests, () => this.discard());
  }

  /** No further request may be taken for now. */
  get isBlocked(): boolean {
    return this.#barrier.isClosed || this.waiter !== undefined || this.#pipeline.isFull;
  }

  get isIdle(): boolean {
    return this.#replies.length === 0 && !this.#barrier.awaitsReplies && this.waiter === undefined;
  }

  /** Call after a socket read, so that its commands are timed from then. */
  onRead(): void {
    this.#responder.meter.takenAtMs = this.#session.lastReadAtMs;
  }

  /** Submits the pipeline's next batch of commands. */
  advance(isClientGone: boolean): void {
    this.#responder.meter.takenAtMs = Number.NaN;
    if (isClientGone) {
      this.#pipeline.skipReads();
      this.waiter?.cancel();
    }
    this.#pipeline.advance();
  }

  /** Turns LOADING into ERR if it could make a client library resend writes that were already executed. */
  errorToSend(error: Reply): Reply {
    return this.#responder.repeats.filter(
      error,
      this.#reader.waitingBytes > 0 && this.#session.principal !== undefined,
    );
  }

  /** Starts the command that waited for the earlier replies, if they have been sent. */
  onFlushed(): void {
    this.#responder.meter.takenAtMs = Number.NaN;
    this.#barrier.onFlushed();
    if (this.isIdle && this.#reader.waitingBytes === 0) this.#responder.repeats.endPipeline();
    if (this.waiter === undefined || !this.#session.isEnding) return;
    if (this.#ports.isClosing() || this.#session.idleMs > HALF_CLOSE_MS) this.waiter.cancel();
    else this.waiter.unblock(undefined);
  }

  /** Drops the commands that have not started. */
  discard(): void {
    this.#barrier.cancel();
    this.#sessionQueue?.discard();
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
    this.#barrier.during(decided);
  }

  #take(args: readonly Buffer[]): void {
    const name = args[0] ?? Buffer.alloc(0);
    const command = commandOf(name);
    if (this.#responder.pending === 0) this.#group = undefined;
    // Other commands wait for pending publishes or subscription changes. PING does not, because a subscriber's health
    // check would then delay its next SUBSCRIBE.
    if (this.#group !== undefined && command?.name !== 'ping' && groupOf(command, args) !== this.#group) {
      this.#barrier.afterReplies(() => this.#take(args));
      return;
    }
    this.#session.tracker?.onRequest(command?.name);
    this.#responder.meter.received(command?.name, this.#reader.requestBytes);
    if (this.#reader.isTruncated) {
      this.#reject(command, new Abort(TOO_LONG));
      return;
    }
    if (this.#session.transaction !== undefined && this.#replies.length > 0)
      this.#session.transaction.isPipelined = true;
    const refusal = refusalOf(command, args, this.#session);
    if (command === undefined || refusal !== undefined) {
      if (this.#session.transaction !== undefined) this.#session.transaction.isBroken = true;
      this.#responder.meter.rejected();
      this.#responder.reply(new ReplyError(refusal ?? ''));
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
    this.#responder.meter.accepted();
    this.#responder.repeats.taken(command);
    const isQueued = command.kind !== 'connection' || command.inTransaction !== 'unqueued';
    const transaction = isQueued ? this.#session.transaction : undefined;
    try {
      authorize(command, args, this.#session);
      if (command.kind === 'keys') this.#bind(this.#callOf(args, command), command.bind?.(args, this.#session));
      else if (transaction !== undefined) this.#queue(transaction, command, args);
      else if (command.kind === 'connection') this.#runConnectionCommand(command, args);
      else this.#runDatabaseCommand(command, args);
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
    if (this.#knowsOutage || this.#responder.repeats.hasWrites) {
      this.#reject(command, new ReplyError(NO_QUORUM));
      return;
    }
    this.#responder.meter.rejected();
    this.#session.close();
  }

  /** Refuses a command that Redis would have accepted. */
  #reject(command: Command | undefined, error: Error): void {
    const { transaction } = this.#session;
    this.#responder.meter.rejected();
    if (command?.name === 'watch' && transaction === undefined) failWatch(this.#session);
    this.#refuse(error, transaction);
  }

  #refuse(error: unknown, transaction: Transaction | undefined): void {
    if (transaction !== undefined && error instanceof Abort) {
      transaction.addRefused(error);
      this.#responder.reply(queued);
      return;
    }
    if (transaction !== undefined) transaction.isBroken = true;
    this.#responder.reply(replyErrorOf(error, true));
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
    this.#barrier.during(
      bound
        .then((args) => this.#ports.isClosing() || this.#call(this.#callOf(args)))
        .catch((error) => this.#refuse(error, this.#session.transaction)),
    );
  }

  #call(call: Call): void {
    const { inParts, blocking } = call.command;
    const { requestBytes } = this.#reader;
    const pop = this.#session.transaction === undefined ? blocking?.(call) : undefined;
    if (this.#session.transaction !== undefined) {
      this.#session.transaction.add(call, requestBytes);
      this.#responder.reply(queued);
    } else if (pop !== undefined) {
      this.#block(call, pop);
    } else if (inParts !== undefined && call.hasTooManyKeys) {
      this.#alone(async () => inParts(call), [call]);
    } else {
      const calls = [call];
      this.#enter(calls, undefined, requestBytes, this.#responder.open(this.#responder.meter.start(calls)));
    }
  }

  /** Runs a blocking command alone. It reserves no reply slot while it waits, so that pushes still reach the client. */
  #block(call: Call, pop: BlockingPop): void {
    if (call.hasTooManyKeys) throw pastKeyLimit();
    const { requestBytes: sizeBytes } = this.#reader;
    let command = this.#responder.meter.start([call]);
    const onWake = (): void => {
      this.#responder.restartWait();
      this.#responder.meter.takenAtMs = Number.NaN;
      command = this.#responder.meter.start([call]);
    };
    const onDone = (reply: Reply | undefined): void => {
      this.waiter = undefined;
      if (reply === undefined) this.#session.close();
      else this.#responder.open(command)(reply);
    };
    this.#barrier.afterReplies(() => {
      this.waiter = this.#ports.waiters[pop.type === 'stream' ? 'streams' : 'pops'].add({
        ...pop,
        call,
        version: this.#session.version,
        sizeBytes,
        onWake,
        onDone,
      });
      this.#ports.requests.resources.memory.allocated(this.waiter.heldBytes);
    });
  }

  #runDatabaseCommand(command: DatabaseCommand, args: readonly Buffer[]): void {
    const { requester, database: number, server } = this.#session;
    const databaseFor = (metered: MeteredCommand): Database => ({
      requester,
      number,
      cluster: server.cluster,
      cursors: server.shared.cursors,
      noteWrite() {
        metered.hasUnnamedWrites = true;
      },
    });
    if (command.isShared !== true) {
      this.#alone(async (metered) => command.run(databaseFor(metered), args), []);
      return;
    }
    const id = idOf(number, args[1] as Buffer);
    const metered = this.#responder.meter.start([]);
    const fill = this.#responder.open(metered);
    let sent: Reply | undefined;
    this.#replies.afterLast(() => this.#responder.restartWait(sent));
    const settle = (reply: Reply): void => {
      sent = reply;
      fill(reply);
    };
    this.#sessionQueue ??= new SessionQueue(this.#pipeline, this.#ports.wake);
    this.#sessionQueue.add({ command, args, id, database: databaseFor(metered), settle });
  }

  #runConnectionCommand(command: ConnectionCommand, args: readonly Buffer[]): void {
    const group = groupOf(command, args);
    if (group !== undefined) {
      const start = (): void => {
        this.#group = group;
        this.#responder.await(
          async () => command.run(this.#session, args),
          group === 'messages' ? [] : undefined,
          true,
        );
      };
      if (this.#responder.pending === 0 || this.#group === group) start();
      else this.#barrier.afterReplies(start);
      return;
    }
    // MULTI, SELECT and the like only affect later requests, so they need not wait. `#execute` keeps EXEC in order.
    const waits = command.inTransaction === undefined && !this.#pipeline.isIdle && command.isImmediate?.(args) !== true;
    if (command.isAlone === true || waits) {
      this.#alone(async () => command.run(this.#session, args));
      return;
    }
    const result = command.run(this.#session, args);
    if (result instanceof Promise) this.#responder.await(() => result);
    else if (result instanceof Transaction) this.#execute(result);
    else this.#responder.reply(result as Reply);
  }

  #execute(transaction: Transaction): void {
    const { calls, watched, sizeBytes, refusal } = transaction;
    if (!transaction.hasDeferred && refusal === undefined) {
      const settle = this.#responder.open(this.#responder.meter.start(calls, sizeBytes));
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
    if (early instanceof Promise) this.#barrier.during(early);
    if (groupOf(command, args) === 'messages') transaction.messages.add(run);
    transaction.add(early === undefined ? run : () => early, this.#reader.requestBytes);
    this.#responder.reply(queued);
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
      lastHold: this.#pipeline.lastHold,
      settle,
    });
  }

  /** Runs a command after all earlier commands, and makes later commands wait for it. */
  #alone(run: (command: MeteredCommand) => Promise<Reply>, calls?: Unit['calls']): void {
    this.#barrier.afterReplies(() => {
      this.#responder.await(run, calls, true);
      this.#barrier.afterReplies();
    });
  }
}

function groupOf(command: Command | undefined, args: readonly Buffer[]): CommandGroup | undefined {
  return command?.kind === 'connection' ? command.group?.(args) : undefined;
}
