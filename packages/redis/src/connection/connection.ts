/** One connection: its state, and the flow control between its socket, its commands and their replies. */

import type { Socket } from 'node:net';
import { isLoopback, Threshold } from '@holdfast/base';
import { type BufferHolder, type ConnectionSlot, type Principal, Requester, Sender } from '@holdfast/frontend';
import { timeouts } from '@holdfast/protocol';
import type { Waiter } from '../blocking/waiter.ts';
import type { WatchedKey } from '../execution/keyspace.ts';
import { subscriptionKinds } from '../messages/channels.ts';
import { readAheadBytes, requestBytesMax } from '../protocol/limits.ts';
import { isError, type Push, ReplyError } from '../protocol/reply.ts';
import type { ProtocolVersion, ReplyWriter } from '../protocol/reply-writer.ts';
import { argumentOverheadBytes, ProtocolError } from '../protocol/request-reader.ts';
import type { ClientSession, PortFacts } from './client-session.ts';
import { ClientSocket, unsentBytesMax } from './client-socket.ts';
import { CommandRouter, type CommandRouterPorts } from './command-router.ts';
import { Login } from './login.ts';
import { noAuth } from './refusal.ts';
import { ReplyQueue } from './reply-queue.ts';
import { isForAdministrators, tooManyClients } from './reserved-commands.ts';
import type { Transaction } from './transaction.ts';

/** Requests without a reply: from here on nothing more is read. */
const openCommands = new Threshold('redis.openCommands', 1_024, [1, 4]);
/** The same while the node has more than `busyUnits` for all connections. */
const openMaxWhenBusy = 16;
const busyUnits = 32_768;
/** A small memory budget lowers that to one unit, of about 1 KiB, for each 32 KiB. */
const busyUnitsPerByte = 1 / 32_768;
/** The same in bytes, of what was asked. */
const openBytesMax = 8 * 1_048_576;
/** Taken in one turn from a client that has gone. No reply paces them, and hundreds of such clients may go at once. */
const abandonedPerTurn = 64;
/** A read of this size shows a bulk load that is still being sent, whose client is not waiting for replies yet. */
const bulkReadBytes = 16_384;
/** Who needs a password and has not given it by then loses its place. */
const strangerMs = 10_000;
/** Messages cannot wait until there is room: a subscriber that is so far behind loses its connection. */
const behindBytesMax = 32 * 1_048_576;
/** What a pending command, a subscription or a watched key takes in memory besides its bytes, about. */
const overheadBytes = 512;

export interface ConnectionPorts extends Omit<CommandRouterPorts, 'wake' | 'isClosing'> {
  /** Undefined for a connection that uses no descriptor. */
  readonly slot: ConnectionSlot | undefined;
  readonly facts: PortFacts;
  /** Calls `flush` when all that is ready now has been handled. */
  readonly flushSoon: (connection: Connection) => void;
  readonly onClose: () => void;
}

export class Connection implements ClientSession, BufferHolder {
  readonly listener = 'redis';
  readonly id: number;
  readonly port: PortFacts;
  readonly address: string;
  readonly localAddress: string;
  readonly bornMs = performance.now();
  readonly isNear: boolean;
  readonly watched = new Map<string, WatchedKey>();
  readonly login: Login;
  readonly sender: Sender;
  lastReadAtMs: number;
  subscriptions = 0;
  moving: ClientSession['moving'];
  tracker: ClientSession['tracker'];
  version: ProtocolVersion = 2;
  database = 0;
  name = '';
  libraryName = '';
  libraryVersion = '';
  lastCommand = '';
  transaction: Transaction | undefined;
  readonly #socket: ClientSocket;
  readonly #ports: ConnectionPorts;
  readonly #replies: ReplyQueue;
  readonly #router: CommandRouter;
  readonly #busyUnits: number;
  #requester: Requester | undefined;
  /** An estimate for the commands that are pending or in a transaction. */
  #commandOverheadBytes = 0;
  /** Subscriptions and watched keys, added up again only when their number has changed. */
  #names = { count: 0, sizeBytes: 0 };
  /** The most that `catchUp` has seen since the last pause. */
  #backlogBytes = 0;
  #isYielding = false;
  #isEnding = false;
  #endsAfterInput = false;
  #lingerMs = 0;
  #isClosed = false;

  constructor(id: number, socket: Socket, ports: ConnectionPorts) {
    this.id = id;
    this.port = ports.facts;
    const wake = (): void => ports.flushSoon(this);
    const { clock, pauses } = ports.requests;
    this.lastReadAtMs = clock.monotonicMs();
    this.sender = new Sender(pauses, this.lastReadAtMs);
    this.#socket = new ClientSocket(socket, this.sender, clock, (sizeBytes) => this.#received(sizeBytes), wake);
    this.#ports = ports;
    this.#replies = new ReplyQueue(ports.requests.resources.memory, wake);
    this.#busyUnits = ports.requests.resources.memory.share(busyUnitsPerByte, 1_024, busyUnits);
    const isClosing = (): boolean => this.#isEnding || this.#isClosed;
    this.#router = new CommandRouter(this, this.#socket.reader, this.#replies, { ...ports, wake, isClosing });
    this.address = this.#socket.address;
    this.localAddress = this.#socket.localAddress;
    this.isNear = isLoopback(socket.remoteAddress ?? '');
    const caller = { address: this.address, isLocal: this.isNear };
    const failIfCutOff = (): void => {
      if (ports.facts.backend.isCutOff()) this.destroy();
    };
    this.login = new Login(this.port.backend.authenticator, caller, () => this.destroy(), failIfCutOff);
    ports.requests.resources.memory.addClient(this);
    if (this.principal !== undefined) return;
    const closeIfStranger = (): void => {
      if (this.principal === undefined) this.close();
    };
    const timer = ports.requests.clock.after(strangerMs, () => {
      // A local client of a proxy may need no password. It stays while the cluster cannot say.
      if (this.login.isUndecided) this.login.decide().then(closeIfStranger, () => {});
      else closeIfStranger();
    });
    socket.once('close', () => timer.cancel());
  }

  get isEnding(): boolean {
    return this.#isEnding || this.#socket.hasEnded;
  }

  get waiter(): Waiter | undefined {
    return this.#router.waiter;
  }

  /** It is between two requests, and has no transaction, which no client can take along to another connection. */
  get isAtRest(): boolean {
    return (
      this.inputBytes === 0 && !this.#router.isBlocked && this.transaction === undefined && this.watched.size === 0
    );
  }

  get isOnlySendingMessages(): boolean {
    return this.subscriptions > 0 && this.#router.isIdle && this.#socket.unsentBytes > 0;
  }

  get isWaiting(): boolean {
    return this.subscriptions > 0 || !this.#router.isIdle || this.#socket.unsentBytes > 0;
  }

  get idleMs(): number {
    return this.#ports.requests.clock.monotonicMs() - this.lastReadAtMs;
  }

  get inputBytes(): number {
    const queuedBytes = this.#replies.requestBytes + Math.min(this.transaction?.sizeBytes ?? 0, requestBytesMax);
    const otherBytes = Math.floor(this.#commandOverheadBytes) + (this.waiter?.heldBytes ?? 0);
    return this.#socket.reader.heldBytes + queuedBytes + otherBytes;
  }

  get outputBytes(): number {
    return this.#replies.replyBytes + this.#socket.unsentBytes;
  }

  get bufferBytes(): number {
    const count = this.subscriptions + this.watched.size;
    if (count !== this.#names.count) {
      const names = [this.watched.keys(), ...subscriptionKinds.map((kind) => this.port.channels[kind].of(this))];
      this.#names = { count, sizeBytes: count * overheadBytes };
      for (const some of names) for (const { length } of some) this.#names.sizeBytes += 2 * length;
    }
    return this.inputBytes + this.outputBytes + this.#names.sizeBytes + (this.tracker?.sizeBytes ?? 0);
  }

  get requester(): Requester {
    const { principal } = this;
    if (principal === undefined) throw new ReplyError(noAuth);
    if (this.#requester?.principal !== principal) {
      const timeoutMs = this.#ports.requests.totalWaitMs(timeouts.redisMs);
      this.#requester = new Requester(this.#ports.requests, principal, timeoutMs, this.sender);
    }
    return this.#requester;
  }

  get principal(): Principal | undefined {
    return this.login.principal;
  }

  push(message: Push, sizeBytes: number): void {
    if (this.#isEnding || this.#isClosed) return;
    if (this.#replies.requestBytes + this.outputBytes + sizeBytes > behindBytesMax) this.destroy();
    else this.#replies.add(message, this.version, sizeBytes);
  }

  pushAhead(message: Push, sizeBytes: number): void {
    if (this.#isClosed) return;
    if (this.#socket.unsentBytes + sizeBytes > behindBytesMax) this.destroy();
    else this.#replies.addAhead(message, this.version, sizeBytes);
  }

  wake(): void {
    this.#ports.flushSoon(this);
  }

  /** After a pause, reads further ahead than usual. Returns whether it is still receiving such a backlog. */
  catchUp(): boolean {
    const { waitingBytes } = this.#socket.reader;
    if (waitingBytes < readAheadBytes || this.#socket.hasEnded) return false;
    const hasGrown = waitingBytes > this.#backlogBytes;
    if (hasGrown) this.#backlogBytes = waitingBytes;
    this.wake();
    return hasGrown;
  }

  unsubscribe(): void {
    if (this.subscriptions === 0) return;
    this.subscriptions = 0;
    this.port.channels.leave(this);
    this.port.keyEvents.endIfUnwanted();
  }

  /** @param lingerMs see `ClientSocket.end` */
  close(lingerMs: number = this.#lingerMs): void {
    this.#lingerMs = lingerMs;
    this.#isEnding = true;
    this.#ports.flushSoon(this);
  }

  /** Closes it as soon as it has taken all the commands that have arrived. */
  closeAfterInput(lingerMs: number): void {
    this.#lingerMs = lingerMs;
    this.#endsAfterInput = true;
    this.wake();
  }

  destroy(): void {
    this.#socket.destroy();
    // Its event comes later, and until then others would see it.
    this.#closed();
  }

  /** Writes the replies that are there, as far as none before them is missing. */
  flush(writer: ReplyWriter): void {
    if (this.#isClosed) return;
    this.#ports.requests.recorder.flush();
    const pending = this.#replies.length;
    this.#drain(writer);
    if (this.tracker !== undefined) {
      this.tracker.flush();
      this.#drain(writer);
    }
    if (writer.length > 0) this.#write(writer);
    if (this.transaction === undefined) this.#commandOverheadBytes *= this.#replies.length / Math.max(1, pending);
    this.#router.onFlushed();
    this.#readOn();
    if (!this.#router.isIdle || !(this.#isEnding || (this.#socket.hasEnded && this.#mayRead()))) return;
    if (this.#socket.isClosed) this.#closed();
    else this.#socket.end(this.#lingerMs);
  }

  #drain(writer: ReplyWriter): void {
    this.#replies.drain((reply, version) => {
      const hasFailed = isError(reply);
      if (hasFailed) this.port.meter.errorReplies += 1;
      writer.write(hasFailed ? this.#router.errorToSend(reply) : reply, version);
      if (writer.length > unsentBytesMax) this.#write(writer);
    });
  }

  #write(writer: ReplyWriter): void {
    this.port.meter.sentBytes += writer.length;
    this.#socket.write(writer.take());
  }

  #received(sizeBytes: number): void {
    const { resources, clock } = this.#ports.requests;
    this.lastReadAtMs = clock.monotonicMs();
    if (this.#router.isIdle) this.sender.onRequest(this.lastReadAtMs);
    else if (sizeBytes >= bulkReadBytes) this.sender.onProgress(this.lastReadAtMs);
    const overheadBefore = this.#commandOverheadBytes;
    this.#router.onRead();
    this.#readOn();
    resources.memory.allocated(sizeBytes + this.#commandOverheadBytes - overheadBefore);
  }

  #readOn(): void {
    let isStarved = false;
    try {
      for (let count = 1; this.#mayRead(); count += 1) {
        this.#socket.reader.isTrusted = this.principal !== undefined || this.login.isUndecided;
        const args = this.#socket.reader.next();
        isStarved = args === undefined;
        if (args === undefined) break;
        if (args.length > 0) this.#take(args);
        if (count === abandonedPerTurn && this.#socket.isClosed) this.#yieldTurn();
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#replies.add(new ReplyError(`ERR Protocol error: ${error.message}`), this.version);
      this.close();
    }
    if (this.#endsAfterInput && !this.#isEnding && this.#socket.reader.waitingBytes === 0) this.close();
    const { isCatchingUp } = this.#ports.requests.pauses;
    if (!isCatchingUp) this.#backlogBytes = 0;
    this.#socket.regulate(isStarved, isCatchingUp);
    if (!this.#socket.isCongested) this.#router.advance(this.#socket.isClosed);
  }

  #yieldTurn(): void {
    this.#isYielding = true;
    this.#ports.requests.clock.after(0, () => {
      this.#isYielding = false;
      this.wake();
    });
  }

  #take(args: readonly Buffer[]): void {
    const { slot } = this.#ports;
    if (slot?.isReserved === true) {
      if (!isForAdministrators(args)) {
        this.#replies.add(new ReplyError(tooManyClients), this.version);
        this.close();
        return;
      }
      slot.keep();
    }
    this.#commandOverheadBytes += overheadBytes + args.length * argumentOverheadBytes;
    this.#router.take(args);
  }

  #mayRead(): boolean {
    const isBusy = this.#ports.dispatcher.openUnits > this.#busyUnits && this.#replies.length >= openMaxWhenBusy;
    const isFull =
      isBusy ||
      openCommands.isReachedBy(this.#replies.length) ||
      this.#replies.requestBytes + this.#replies.replyBytes > openBytesMax ||
      this.#socket.isCongested;
    return !isFull && !this.#isYielding && !this.#router.isBlocked && !this.#isEnding && !this.#isClosed;
  }

  #closed(): void {
    this.#isClosed = true;
    this.#ports.requests.resources.memory.removeClient(this);
    this.login.close();
    this.#router.discard();
    this.#replies.clear();
    this.transaction = undefined;
    this.watched.clear();
    this.unsubscribe();
    this.port.tracking.disable(this);
    this.#ports.onClose();
  }
}
