/** One connection: requests in, replies out in their order. */

import type { Socket } from 'node:net';
import { isLoopback, Threshold } from '@holdfast/base';
import { type Authenticator, type Principal, Requester, type RequestService } from '@holdfast/frontend';
import { Call } from '../commands/call.ts';
import type { Command, ConnectionCommand } from '../commands/definition.ts';
import { idsOfKeys } from '../commands/key-places.ts';
import { commandOf, executableOf } from '../commands/table.ts';
import type { Dispatcher } from '../execution/dispatcher.ts';
import { Abort } from '../execution/interruptions.ts';
import type { Publication, WatchedKey } from '../execution/keyspace.ts';
import { Pipeline } from '../execution/pipeline.ts';
import { OutcomeUnknown, replyErrorOf, replyOrError, tooLong } from '../execution/problems.ts';
import { timeoutMs } from '../execution/requests.ts';
import type { Outcome, Unit } from '../execution/unit.ts';
import { isError, type Push, queued, type Reply, ReplyError } from '../protocol/reply.ts';
import type { ProtocolVersion, ReplyWriter } from '../protocol/reply-writer.ts';
import { ProtocolError } from '../protocol/request-reader.ts';
import type { ClientSession, PortFacts } from './client-session.ts';
import { ClientSocket, unsentBytesMax } from './client-socket.ts';
import { Login } from './login.ts';
import { authorize, noAuth, whyNot } from './refusal.ts';
import { Transaction } from './transaction.ts';

/** Requests without a reply: from here on nothing more is read. */
const openCommands = new Threshold('redis.openCommands', 1_024, [1, 4]);
/** The same while the node has more than `busyUnits` for all connections. */
const openMaxWhenBusy = 16;
const busyUnits = 32_768;
/** The same in bytes, of what was asked. */
const openBytesMax = 8 * 1_048_576;
/** Who needs a password and has not given it by then loses its place. */
const strangerMs = 10_000;
/** Messages cannot wait until there is room: a subscriber that is so far behind loses its connection. */
const behindBytesMax = 32 * 1_048_576;

export interface ConnectionPorts {
  readonly facts: PortFacts;
  readonly authenticator: Authenticator;
  readonly requests: RequestService;
  readonly dispatcher: Dispatcher;
  readonly publish: (publication: Publication) => void;
  /** Calls `flush` when all that is ready now has been handled. */
  readonly flushSoon: (connection: Connection) => void;
  readonly onClose: () => void;
}

/** The place of a reply among the others. */
interface Slot {
  reply: Reply | undefined;
  version: ProtocolVersion;
  /** Of what was asked, or of a message. */
  readonly sizeBytes: number;
}

export class Connection implements ClientSession {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly bornMs = Date.now();
  readonly isNear: boolean;
  readonly watched = new Map<string, WatchedKey>();
  readonly login: Login;
  subscriptions = 0;
  moving: ClientSession['moving'];
  version: ProtocolVersion = 2;
  database = 0;
  name = '';
  libraryName = '';
  libraryVersion = '';
  lastCommand = '';
  transaction: Transaction | undefined;
  readonly #socket: ClientSocket;
  readonly #ports: ConnectionPorts;
  readonly #pipeline: Pipeline;
  #requester: Requester | undefined;
  #slots: Slot[] = [];
  #openBytes = 0;
  /** The next command waits until all before have their replies. */
  #next: (() => void) | undefined;
  #isBinding = false;
  #isEnding = false;
  #isClosed = false;

  constructor(id: number, socket: Socket, ports: ConnectionPorts) {
    this.id = id;
    this.#socket = new ClientSocket(
      socket,
      () => this.#readOn(),
      () => ports.flushSoon(this),
    );
    this.#ports = ports;
    this.#pipeline = new Pipeline(ports.dispatcher);
    this.address = this.#socket.address;
    this.localAddress = this.#socket.localAddress;
    this.isNear = isLoopback(socket.remoteAddress ?? '');
    this.login = new Login(ports.authenticator, { address: this.address, isLocal: this.isNear }, () => this.destroy());
    if (this.principal !== undefined) return;
    const timer = ports.requests.clock.after(strangerMs, () => {
      if (this.principal === undefined) this.close();
    });
    socket.once('close', () => timer.cancel());
  }

  get isEnding(): boolean {
    return this.#isEnding || this.#socket.hasEnded;
  }

  get port(): PortFacts {
    return this.#ports.facts;
  }

  get requester(): Requester {
    const { principal } = this;
    if (principal === undefined) throw new ReplyError(noAuth);
    if (this.#requester?.principal !== principal)
      this.#requester = new Requester(this.#ports.requests, principal, timeoutMs);
    return this.#requester;
  }

  get principal(): Principal | undefined {
    return this.login.principal;
  }

  push(message: Push, sizeBytes: number): void {
    if (this.#isEnding || this.#isClosed) return;
    this.#openBytes += sizeBytes;
    if (this.#openBytes + this.#socket.unsentBytes > behindBytesMax) this.destroy();
    else this.#answer(message, sizeBytes);
  }

  unsubscribe(): void {
    if (this.subscriptions === 0) return;
    this.subscriptions = 0;
    this.port.channels.leave(this);
    this.port.keyEvents.endIfUnwanted();
  }

  close(): void {
    this.#isEnding = true;
    this.#ports.flushSoon(this);
  }

  destroy(): void {
    this.#socket.destroy();
    // Its event comes later, and until then others would see it.
    this.#closed();
  }

  /** Writes the replies that are there, as far as none before them is missing. */
  flush(writer: ReplyWriter): void {
    if (this.#isClosed) return;
    let count = 0;
    for (const { reply, version, sizeBytes } of this.#slots) {
      if (reply === undefined) break;
      this.#openBytes -= sizeBytes;
      if (isError(reply)) this.port.meter.errorReplies += 1;
      writer.write(reply, version);
      count += 1;
      if (writer.length > unsentBytesMax) this.#socket.write(writer.take());
    }
    if (count === this.#slots.length) this.#slots = [];
    else if (count > 0) this.#slots.splice(0, count);
    if (writer.length > 0) this.#socket.write(writer.take());
    if (this.#slots.length === 0 && this.#next !== undefined) {
      const next = this.#next;
      this.#next = undefined;
      next();
    }
    this.#readOn();
    const isIdle = this.#slots.length === 0 && this.#next === undefined;
    if (!isIdle || !(this.#isEnding || (this.#socket.hasEnded && this.#mayRead()))) return;
    if (this.#socket.isClosed) this.#closed();
    else this.#socket.end();
  }

  #readOn(): void {
    try {
      while (this.#mayRead()) {
        this.#socket.reader.isTrusted = this.principal !== undefined;
        const args = this.#socket.reader.next();
        if (args === undefined) break;
        if (args.length > 0) this.#take(args);
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#answer(new ReplyError(`ERR Protocol error: ${error.message}`));
      this.close();
    }
    this.#socket.regulate(this.#mayRead());
    if (!this.#socket.isCongested) this.#pipeline.advance();
  }

  #mayRead(): boolean {
    const isBusy = this.#ports.dispatcher.openUnits > busyUnits && this.#slots.length >= openMaxWhenBusy;
    const isFull =
      isBusy ||
      openCommands.isReachedBy(this.#slots.length) ||
      this.#openBytes > openBytesMax ||
      this.#socket.isCongested;
    return !isFull && this.#next === undefined && !this.#isBinding && !this.#isEnding && !this.#isClosed;
  }

  #take(args: readonly Buffer[]): void {
    const [name = Buffer.alloc(0)] = args;
    const command = commandOf(name);
    if (this.#socket.reader.isCut) {
      this.#refuse(new Abort(tooLong), this.transaction);
      return;
    }
    if (this.transaction !== undefined && this.#slots.length > 0) this.transaction.isPipelined = true;
    const refusal = whyNot(command, args, this);
    if (command === undefined || refusal !== undefined) {
      if (this.transaction !== undefined) this.transaction.isBroken = true;
      this.#answer(new ReplyError(refusal ?? ''));
      // A web page that was made to post here, to a port that only this machine reaches.
      if (/^(post|host:)$/i.test(name.toString('latin1'))) this.close();
      return;
    }
    this.lastCommand = command.name;
    this.port.meter.countCommand(command.name);
    const isQueued = command.kind !== 'connection' || command.inTransaction !== 'unqueued';
    const transaction = isQueued ? this.transaction : undefined;
    try {
      authorize(command, args, this);
      if (command.kind === 'keys') this.#bind(this.#callOf(args, command), command.bind?.(args, this));
      else if (transaction !== undefined) this.#queue(transaction, command, args);
      else if (command.kind === 'connection') this.#ask(command, args);
      else
        this.#alone(async () =>
          command.run({ requester: this.requester, number: this.database, cursors: this.port.shared.cursors }, args),
        );
    } catch (error) {
      this.#refuse(error, transaction);
    }
  }

  #refuse(error: unknown, transaction: Transaction | undefined): void {
    if (transaction !== undefined && error instanceof Abort) {
      transaction.addRefused(error);
      this.#answer(queued);
      return;
    }
    if (transaction !== undefined) transaction.isBroken = true;
    this.#answer(replyErrorOf(error, true));
  }

  #callOf(args: readonly Buffer[], command = executableOf(args[0] ?? Buffer.alloc(0))): Call {
    return new Call(this.requester, command, args, idsOfKeys(command, args, this.database), this.database);
  }

  #bind(call: Call, bound: Call['args'] | Promise<Call['args']> | undefined): void {
    if (!(bound instanceof Promise)) {
      this.#call(bound === undefined ? call : this.#callOf(bound));
      return;
    }
    this.#pauseFor(
      bound
        .then((args) => this.#isEnding || this.#isClosed || this.#call(this.#callOf(args)))
        .catch((error) => this.#refuse(error, this.transaction)),
    );
  }

  /** Reads no further request until it has settled. */
  #pauseFor(work: Promise<unknown>): void {
    this.#isBinding = true;
    const resume = (): void => {
      this.#isBinding = false;
      this.#ports.flushSoon(this);
    };
    work.then(resume, resume);
  }

  #call(call: Call): void {
    const { inParts } = call.command;
    const { requestBytes } = this.#socket.reader;
    if (this.transaction !== undefined) {
      this.transaction.add(call, requestBytes);
      this.#answer(queued);
    } else if (inParts !== undefined && call.hasTooManyKeys) {
      this.#alone(() => inParts(call));
    } else {
      const slot = this.#open(requestBytes);
      this.#enter([call], undefined, slot.sizeBytes, (reply) => this.#settle(slot, reply));
    }
  }

  #ask(command: ConnectionCommand, args: readonly Buffer[]): void {
    // The commands that shape transactions only affect how later requests are read, so they need not wait.
    if (command.isAlone === true || (command.inTransaction === undefined && !this.#pipeline.isIdle)) {
      this.#alone(async () => command.run(this, args));
      return;
    }
    const answer = command.run(this, args);
    if (answer instanceof Promise) this.#await(() => answer);
    else if (answer instanceof Transaction) this.#execute(answer);
    else this.#answer(answer as Reply);
  }

  #execute(transaction: Transaction): void {
    const { calls, watched, sizeBytes, refusal } = transaction;
    if (!transaction.hasDeferred && refusal === undefined) {
      const slot = this.#open(sizeBytes);
      this.#enter(calls, watched, sizeBytes, (result) => this.#settle(slot, transaction.replyOf(result)));
      return;
    }
    this.#alone(async () => {
      const result =
        refusal ?? (await new Promise<Reply>((resolve) => this.#enter(calls, watched, sizeBytes, resolve)));
      if (Array.isArray(result)) return transaction.finish(result, this.#ports.requests.clock);
      this.database = transaction.databaseBefore;
      return transaction.replyOf(result);
    });
  }

  #queue(transaction: Transaction, command: Command, args: readonly Buffer[]): void {
    if (command.kind !== 'connection' || command.inTransaction === 'atomic') {
      this.#call(this.#callOf(args));
      return;
    }
    const run = (): Reply => command.run(this, args);
    const early = command.inTransaction === 'early' ? replyOrError(run) : undefined;
    if (early instanceof Promise) this.#pauseFor(early);
    transaction.add(early === undefined ? run : () => early, this.#socket.reader.requestBytes);
    this.#answer(queued);
  }

  #enter(calls: Unit['calls'], watched: Unit['watched'], sizeBytes: number, done: (reply: Reply) => void): void {
    const settle = ({ reply, publications }: Outcome): void => {
      done(reply);
      if (publications !== undefined) for (const publication of publications) this.#ports.publish(publication);
    };
    this.#pipeline.add({ requester: this.requester, calls, watched, version: this.version, sizeBytes, settle });
  }

  /** Something that waits for all before, and for which all that follows waits. */
  #alone(run: () => Promise<Reply>): void {
    this.#next = () => {
      this.#await(async (slot) => {
        const reply = await run();
        // HELLO replies in the version that it selects.
        slot.version = this.version;
        return reply;
      });
      this.#next = () => {};
    };
    if (this.#slots.length === 0) this.#ports.flushSoon(this);
  }

  /** Its reply comes before the messages that it causes. */
  #await(run: (slot: Slot) => Promise<Reply>): void {
    const slot = this.#open(this.#socket.reader.requestBytes);
    run(slot).then(
      (reply) => this.#settle(slot, reply),
      (error) => this.#settle(slot, replyErrorOf(error, false)),
    );
  }

  #open(sizeBytes: number): Slot {
    const slot: Slot = { reply: undefined, version: this.version, sizeBytes };
    this.#openBytes += sizeBytes;
    this.#slots.push(slot);
    return slot;
  }

  #settle(slot: Slot, reply: Reply): void {
    slot.reply = reply;
    if (reply instanceof OutcomeUnknown) {
      this.#next = undefined;
      this.#pipeline.discard();
      this.close();
    }
    if (this.#slots[0] === slot) this.#ports.flushSoon(this);
  }

  #answer(reply: Reply, sizeBytes = 0): void {
    this.#slots.push({ reply, version: this.version, sizeBytes });
    if (this.#slots.length === 1) this.#ports.flushSoon(this);
  }

  #closed(): void {
    this.#isClosed = true;
    this.login.close();
    this.#pipeline.discard();
    this.#slots = [];
    this.#next = undefined;
    this.transaction = undefined;
    this.unsubscribe();
    this.#ports.onClose();
  }
}
