/** One connection: its state, and the flow control between its socket, its commands and their replies. */

import type { Socket } from 'node:net';
import { isLoopback, Threshold } from '@holdfast/base';
import { type BufferHolder, type ConnectionSlot, type Principal, Requester, Sender } from '@holdfast/frontend';
import { timeouts } from '@holdfast/protocol';
import type { Waiter } from '../blocking/waiter.ts';
import type { WatchedKey } from '../execution/keyspace.ts';
import { inClusterMode } from '../execution/problems.ts';
import { subscriptionKinds } from '../messages/channels.ts';
import { READ_AHEAD_BYTES, REQUEST_BYTES_MAX } from '../protocol/limits.ts';
import { isError, type Push, type Reply, ReplyError } from '../protocol/reply.ts';
import { type ProtocolVersion, ReplyWriter } from '../protocol/reply-writer.ts';
import { ARGUMENT_OVERHEAD_BYTES, ProtocolError } from '../protocol/request-reader.ts';
import type { ClientSession, ServerContext } from './client-session.ts';
import { ClientSocket, UNSENT_BYTES_MAX } from './client-socket.ts';
import { CommandRouter, type CommandRouterPorts } from './command-router.ts';
import { Login } from './login.ts';
import { NO_AUTH } from './refusal.ts';
import type { ReplyMode } from './reply-mode.ts';
import { ReplyQueue } from './reply-queue.ts';
import { isForAdministrators, TOO_MANY_CLIENTS } from './reserved-commands.ts';
import type { Transaction } from './transaction.ts';

/** A connection stops reading at this many pending commands. */
const openCommands = new Threshold('redis.openCommands', 1_024, [1, 4]);
/** When more than `BUSY_UNITS` commands are pending across all connections, each connection stops reading at this many. */
const OPEN_MAX_WHEN_BUSY = 16;
const BUSY_UNITS = 32_768;
/** `BUSY_UNITS` is capped at one command per 32 KiB of the node's memory budget. A command takes about 1 KiB. */
const BUSY_UNITS_PER_BYTE = 1 / 32_768;
/** A connection also stops reading beyond this many bytes of pending requests and replies. */
const OPEN_BYTES_MAX = 8 * 1_048_576;
/**
 * After this many buffered commands of a disconnected client, yield to the event loop. Such a client causes no
 * backpressure, and hundreds may disconnect at once.
 */
const ABANDONED_PER_TURN = 64;
/**
 * A socket read this large shows that the client is still sending a bulk load, and is not yet waiting for replies. A
 * client that closes after a long wait is assumed to have timed out, and its pending writes are dropped.
 */
const BULK_READ_BYTES = 16_384;
/** A client that has not authenticated within this time is disconnected. */
const AUTH_TIMEOUT_MS = 10_000;
/** Messages have no backpressure, so a subscriber this far behind is disconnected. */
const BEHIND_BYTES_MAX = 32 * 1_048_576;
/** The approximate memory overhead of a pending command, subscription or watched key. */
const OVERHEAD_BYTES = 512;

export interface ConnectionPorts extends Omit<CommandRouterPorts, 'wake' | 'isClosing'> {
  /** Undefined if the connection uses no file descriptor. */
  readonly slot: ConnectionSlot | undefined;
  readonly context: ServerContext;
  /** Schedules `flush` for after the current work. */
  readonly flushSoon: (connection: RespConnection) => void;
  readonly onClose: () => void;
}

export class RespConnection implements ClientSession, BufferHolder {
  readonly listener = 'redis';
  readonly id: number;
  readonly server: ServerContext;
  readonly address: string;
  readonly localAddress: string;
  readonly createdMs = performance.now();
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
  isNoTouch = false;
  transaction: Transaction | undefined;
  readonly #socket: ClientSocket;
  readonly #ports: ConnectionPorts;
  readonly #replies: ReplyQueue;
  readonly #router: CommandRouter;
  readonly #busyUnits: number;
  #requester: Requester | undefined;
  /** The estimated overhead of the pending commands and the open transaction. */
  #commandOverheadBytes = 0;
  /** The memory of subscriptions and watched keys, recomputed only when their count changes. */
  #names = { count: 0, sizeBytes: 0 };
  /** The largest unparsed input that `catchUp` has seen since the last process pause. */
  #backlogBytes = 0;
  #isYielding = false;
  #isEnding = false;
  #endsAfterInput = false;
  #lingerMs = 0;
  #isClosed = false;

  constructor(id: number, socket: Socket, ports: ConnectionPorts) {
    this.id = id;
    this.server = ports.context;
    const wake = (): void => ports.flushSoon(this);
    const { clock, pauses } = ports.requests;
    this.lastReadAtMs = clock.monotonicMs();
    this.sender = new Sender(pauses, this.lastReadAtMs);
    this.#socket = new ClientSocket(socket, this.sender, clock, (sizeBytes) => this.#received(sizeBytes), wake);
    this.#ports = ports;
    this.#replies = new ReplyQueue(ports.requests.resources.memory, wake, () => this.close());
    this.#busyUnits = ports.requests.resources.memory.share(BUSY_UNITS_PER_BYTE, 1_024, BUSY_UNITS);
    const isClosing = (): boolean => this.#isEnding || this.#isClosed;
    this.#router = new CommandRouter(this, this.#socket.reader, this.#replies, { ...ports, wake, isClosing });
    this.address = this.#socket.address;
    this.localAddress = this.#socket.localAddress;
    this.isNear = isLoopback(socket.remoteAddress ?? '');
    const caller = { address: this.address, isLocal: this.isNear };
    const failIfCutOff = (): void => {
      if (ports.context.backend.isCutOff()) this.destroy();
    };
    this.login = new Login(this.server.backend.authenticator, caller, () => this.destroy(), failIfCutOff);
    ports.requests.resources.memory.addClient(this);
    if (this.principal !== undefined) return;
    const closeIfUnauthenticated = (): void => {
      if (this.principal === undefined) this.close();
    };
    const timer = ports.requests.clock.after(AUTH_TIMEOUT_MS, () => {
      // A proxy asks the cluster whether a local client needs a password. If that fails, the client stays connected.
      if (this.login.isUndecided) this.login.decide().then(closeIfUnauthenticated, () => {});
      else closeIfUnauthenticated();
    });
    socket.once('close', () => timer.cancel());
  }

  get isEnding(): boolean {
    return this.#isEnding || this.#socket.hasEnded;
  }

  get waiter(): Waiter | undefined {
    return this.#router.waiter;
  }

  get replyMode(): ReplyMode {
    return this.#replies.mode;
  }

  /** Whether the client is between requests, with no MULTI, WATCH or CLIENT REPLY state that reconnecting would lose. */
  get isAtRest(): boolean {
    const hasState = this.transaction !== undefined || this.watched.size > 0 || !this.replyMode.isOn;
    return this.inputBytes === 0 && !this.#router.isBlocked && !hasState;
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
    const queuedBytes = this.#replies.requestBytes + Math.min(this.transaction?.sizeBytes ?? 0, REQUEST_BYTES_MAX);
    const otherBytes = Math.floor(this.#commandOverheadBytes) + (this.waiter?.heldBytes ?? 0);
    return this.#socket.reader.heldBytes + queuedBytes + otherBytes;
  }

  get outputBytes(): number {
    return this.#replies.replyBytes + this.#socket.unsentBytes;
  }

  get bufferBytes(): number {
    const count = this.subscriptions + this.watched.size;
    if (count !== this.#names.count) {
      const names = [this.watched.keys(), ...subscriptionKinds.map((kind) => this.server.channels[kind].of(this))];
      this.#names = { count, sizeBytes: count * OVERHEAD_BYTES };
      for (const some of names) for (const { length } of some) this.#names.sizeBytes += 2 * length;
    }
    return this.inputBytes + this.outputBytes + this.#names.sizeBytes + (this.tracker?.sizeBytes ?? 0);
  }

  get requester(): Requester {
    const { principal } = this;
    if (principal === undefined) throw new ReplyError(NO_AUTH);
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
    if (this.#replies.requestBytes + this.outputBytes + sizeBytes > BEHIND_BYTES_MAX) this.destroy();
    else this.#replies.add(message, this.version, sizeBytes);
  }

  pushAhead(message: Push, sizeBytes: number): void {
    if (this.#isClosed) return;
    if (this.#socket.unsentBytes + sizeBytes > BEHIND_BYTES_MAX) this.destroy();
    else this.#replies.addAhead(message, this.version, sizeBytes);
  }

  wake(): void {
    this.#ports.flushSoon(this);
  }

  /** After a process pause, reads further ahead than usual. Returns whether the backlog is still growing. */
  catchUp(): boolean {
    const { waitingBytes } = this.#socket.reader;
    if (waitingBytes < READ_AHEAD_BYTES || this.#socket.hasEnded) return false;
    const hasGrown = waitingBytes > this.#backlogBytes;
    if (hasGrown) this.#backlogBytes = waitingBytes;
    this.wake();
    return hasGrown;
  }

  unsubscribe(): void {
    if (this.subscriptions === 0) return;
    this.subscriptions = 0;
    this.server.channels.leave(this);
    this.server.keyEvents.endIfUnwanted();
  }

  /** @param lingerMs how long the socket still accepts input, to avoid a TCP reset */
  close(lingerMs: number = this.#lingerMs): void {
    this.#lingerMs = lingerMs;
    this.#isEnding = true;
    this.#ports.flushSoon(this);
  }

  /** Closes the connection after the replies to all commands received so far. */
  closeAfterInput(lingerMs: number): void {
    this.#lingerMs = lingerMs;
    this.#endsAfterInput = true;
    this.wake();
  }

  destroy(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket.destroy(() => {
      const invalidation = this.server.tracking.onDeferredClose(this);
      if (invalidation === undefined) return undefined;
      const writer = new ReplyWriter();
      writer.write(invalidation, this.version);
      return writer.take();
    });
    // Clean up now: until the socket's close event, other clients would still see this connection.
    this.#closed();
  }

  /** Writes the ready replies, up to the first missing one. */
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
    if (this.#replies.hasHiddenOutage) {
      this.#isEnding = true;
      this.#router.discard();
    }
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
      if (hasFailed) this.server.meter.errorReplies += 1;
      writer.write(hasFailed ? this.#errorToSend(reply) : reply, version);
      if (writer.length > UNSENT_BYTES_MAX) this.#write(writer);
    });
  }

  #errorToSend(error: Reply): Reply {
    const guarded = this.#router.errorToSend(error);
    return this.server.backend.clusterMode === undefined ? guarded : inClusterMode(guarded);
  }

  #write(writer: ReplyWriter): void {
    this.server.meter.sentBytes += writer.length;
    this.#socket.write(writer.take());
  }

  #received(sizeBytes: number): void {
    const { resources, clock } = this.#ports.requests;
    this.lastReadAtMs = clock.monotonicMs();
    if (this.#router.isIdle) this.sender.onRequest(this.lastReadAtMs);
    else if (sizeBytes >= BULK_READ_BYTES) this.sender.onProgress(this.lastReadAtMs);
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
        this.#replies.mode.onRequest(args);
        if (args.length > 0) this.#take(args);
        if (count === ABANDONED_PER_TURN && this.#socket.isClosed) this.#yieldTurn();
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#replies.mode.onRequest([]);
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
        this.#replies.add(new ReplyError(TOO_MANY_CLIENTS), this.version);
        this.close();
        return;
      }
      slot.keep();
    }
    this.#commandOverheadBytes += OVERHEAD_BYTES + args.length * ARGUMENT_OVERHEAD_BYTES;
    this.#router.take(args);
  }

  #mayRead(): boolean {
    const isBusy = this.#ports.dispatcher.openUnits > this.#busyUnits && this.#replies.length >= OPEN_MAX_WHEN_BUSY;
    const isFull =
      isBusy ||
      openCommands.isReachedBy(this.#replies.length) ||
      this.#replies.requestBytes + this.#replies.replyBytes > OPEN_BYTES_MAX ||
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
    this.server.tracking.disable(this);
    this.#ports.onClose();
  }
}
