/** One connection: requests in, replies out in their order. */

import type { Socket } from 'node:net';
import { isLoopback, joinHostPort } from '@holdfast/base';
import { type Authenticator, type Principal, Requester, type RequestService } from '@holdfast/frontend';
import type { KeyCommand } from '../commands/call.ts';
import { Call } from '../commands/call.ts';
import type { Command, ConnectionCommand } from '../commands/definition.ts';
import { idsOfKeys } from '../commands/key-places.ts';
import { commandOf } from '../commands/table.ts';
import { type Push, queued, type Reply, ReplyError } from '../protocol/reply.ts';
import type { ProtocolVersion, ReplyWriter } from '../protocol/reply-writer.ts';
import { ProtocolError, RequestReader } from '../protocol/request-reader.ts';
import type { KeysOfCluster } from '../work/keys-of-cluster.ts';
import { replyErrorOf, tooLong } from '../work/problems.ts';
import { timeoutMs } from '../work/reading.ts';
import type { Task } from '../work/worker.ts';
import type { ClientSession, PortFacts } from './client-session.ts';
import { Login } from './login.ts';
import { authorize, noAuth, whyNot } from './refusal.ts';
import { Transaction, Watch } from './transaction.ts';

/** Requests without a reply: from here on nothing more is read. */
const openMax = 256;
/** The same while the node has much to do for others. */
const openMaxWhenBusy = 16;
/** The same in bytes, of what was asked. */
const openBytesMax = 8 * 1_048_576;
/** Who needs a password and has not given it by then loses its place. */
const strangerMs = 10_000;
/** Replies that are not read by the other end. */
const unsentBytesMax = 1_048_576;
/** Messages cannot wait until there is room: a subscriber that is so far behind loses its connection. */
const behindBytesMax = 32 * 1_048_576;

export interface ConnectionPorts {
  readonly facts: PortFacts;
  readonly authenticator: Authenticator;
  readonly requests: RequestService;
  readonly keys: KeysOfCluster;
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
  readonly watched = new Map<string, number | null>();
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
  readonly #socket: Socket;
  readonly #ports: ConnectionPorts;
  readonly #reader = new RequestReader();
  #requester: Requester | undefined;
  #slots: Slot[] = [];
  #openBytes = 0;
  /** The next command waits until all before have their replies... */
  #next: (() => void) | undefined;
  /** ...or until there is room. */
  #isFull = false;
  /** The other end sends no more. */
  #hasAllCome = false;
  #isEnding = false;
  #isClosed = false;

  constructor(id: number, socket: Socket, ports: ConnectionPorts) {
    const { remoteAddress = '', remotePort = 0, localAddress = '', localPort = 0 } = socket;
    this.id = id;
    this.#socket = socket;
    this.#ports = ports;
    this.address = joinHostPort(remoteAddress, remotePort);
    this.localAddress = joinHostPort(localAddress, localPort);
    this.isNear = isLoopback(remoteAddress ?? '');
    this.login = new Login(ports.authenticator, { address: this.address, isLocal: this.isNear }, () => this.destroy());
    if (this.principal === undefined) this.#waitForPassword();
    socket.on('data', (bytes: Buffer) => {
      this.#reader.push(bytes);
      this.#readOn();
    });
    socket.on('drain', () => ports.flushSoon(this));
    // Who sends no more may still wait for replies.
    socket.on('end', () => {
      this.#hasAllCome = true;
      ports.flushSoon(this);
    });
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#closed());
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
    if (this.#openBytes + this.#socket.writableLength > behindBytesMax) this.destroy();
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
      if (reply instanceof ReplyError) this.port.meter.errorReplies += 1;
      writer.write(reply, version);
      count += 1;
      if (writer.length > unsentBytesMax) this.#socket.write(writer.take());
    }
    if (count === this.#slots.length) this.#slots = [];
    else if (count > 0) this.#slots.splice(0, count);
    if (writer.length > 0) this.#socket.write(writer.take());
    if (this.#slots.length > 0) {
      if (this.#isFull) this.#readOn();
      return;
    }
    if (this.#next !== undefined) {
      const next = this.#next;
      this.#next = undefined;
      next();
    }
    this.#readOn();
    const isIdle = this.#slots.length === 0 && this.#next === undefined;
    if (isIdle && (this.#isEnding || (this.#hasAllCome && this.#mayRead()))) this.#socket.destroySoon();
  }

  #waitForPassword(): void {
    const timer = setTimeout(() => {
      if (this.principal === undefined) this.close();
    }, strangerMs);
    this.#socket.once('close', () => clearTimeout(timer));
  }

  #readOn(): void {
    try {
      while (this.#mayRead()) {
        this.#reader.isTrusted = this.principal !== undefined;
        const args = this.#reader.next();
        if (args === undefined) break;
        if (args.length > 0) this.#take(args);
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#answer(new ReplyError(`ERR Protocol error: ${error.message}`));
      this.close();
    }
    if (this.#mayRead()) this.#socket.resume();
    else this.#socket.pause();
  }

  #mayRead(): boolean {
    const { length } = this.#slots;
    const isLong = length >= openMax || (length >= openMaxWhenBusy && this.#ports.keys.isBusy);
    this.#isFull = isLong || this.#openBytes > openBytesMax;
    const isUnread = this.#socket.writableLength > unsentBytesMax;
    return !this.#isFull && !isUnread && this.#next === undefined && !this.#isEnding && !this.#isClosed;
  }

  #take(args: readonly Buffer[]): void {
    const [name = Buffer.alloc(0)] = args;
    const command = commandOf(name);
    const refusal = this.#reader.isCut ? tooLong : whyNot(command, args, this);
    if (command === undefined || refusal !== undefined) {
      if (this.transaction !== undefined) this.transaction.isBroken = true;
      this.#answer(new ReplyError(refusal ?? ''));
      // A web page that was made to post here, to a port that only this machine reaches.
      if (/^(post|host:)$/i.test(name.toString('latin1'))) this.close();
      return;
    }
    this.lastCommand = command.name;
    this.port.meter.countCommand(command.name);
    try {
      if (this.transaction !== undefined && !(command.kind === 'connection' && command.inTransaction === 'unqueued')) {
        this.#queue(this.transaction, command, args);
        return;
      }
      authorize(command, args, this);
      if (command.kind === 'keys') this.#call(command, args);
      else if (command.kind === 'connection') this.#ask(command, args);
      else this.#alone(() => this.#ports.keys.runOnDatabase(this.requester, command, this.database, args));
    } catch (error) {
      this.#answer(replyErrorOf(error, true));
    }
  }

  #call(command: KeyCommand, args: readonly Buffer[]): void {
    const call = new Call(this.requester, command, args, idsOfKeys(command, args, this.database), this.database);
    const { keys } = this.#ports;
    if (command.inParts?.isNeeded(call) === true) this.#alone(() => keys.runInParts(call));
    else if (call.ids.length > 0) this.#enter(call);
    // A script that does not say which keys it works on.
    else this.#alone(() => keys.do(call));
  }

  #ask(command: ConnectionCommand, args: readonly Buffer[]): void {
    if (command.isAlone === true) {
      this.#alone(async () => command.run(this, args));
      return;
    }
    const answer = command.run(this, args);
    if (answer instanceof Promise) this.#await(() => answer);
    else if (answer instanceof Transaction) this.#execute(answer);
    else if (answer instanceof Watch) {
      this.#enter(answer);
      // What follows must know what it found.
      this.#next = () => {};
    } else this.#answer(answer as Reply);
  }

  #execute(transaction: Transaction): void {
    if (transaction.isOnlyAboutKeys) {
      this.#enter(transaction);
      return;
    }
    this.#alone(async () => {
      const replies = await this.#ports.keys.do(transaction);
      if (Array.isArray(replies)) return transaction.finish(replies);
      this.database = transaction.databaseBefore;
      return replies;
    });
  }

  #queue(transaction: Transaction, command: Command, args: readonly Buffer[]): void {
    try {
      authorize(command, args, this);
      if (command.kind === 'database') {
        throw new ReplyError(`ERR '${command.name}' is not supported inside a transaction`);
      }
      const { requestBytes } = this.#reader;
      if (command.kind === 'keys') {
        transaction.add(
          new Call(this.requester, command, args, idsOfKeys(command, args, this.database), this.database),
          requestBytes,
        );
      } else {
        const run = (): Reply => command.run(this, args);
        transaction.addAfterwards(command.inTransaction === 'early' ? doneNow(run) : run, requestBytes);
      }
      this.#answer(queued);
    } catch (error) {
      transaction.isBroken = true;
      throw error;
    }
  }

  #enter(task: Task): void {
    const slot = this.#open();
    task.onSettled = (reply) => this.#settle(slot, reply);
    this.#ports.keys.enter(task);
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
    const slot = this.#open();
    run(slot).then(
      (reply) => this.#settle(slot, reply),
      (error) => this.#settle(slot, replyErrorOf(error, false)),
    );
  }

  #open(): Slot {
    const { requestBytes: sizeBytes } = this.#reader;
    const slot: Slot = { reply: undefined, version: this.version, sizeBytes };
    this.#openBytes += sizeBytes;
    this.#slots.push(slot);
    return slot;
  }

  #settle(slot: Slot, reply: Reply): void {
    slot.reply = reply;
    if (this.#slots[0] === slot) this.#ports.flushSoon(this);
  }

  #answer(reply: Reply, sizeBytes = 0): void {
    this.#slots.push({ reply, version: this.version, sizeBytes });
    if (this.#slots.length === 1) this.#ports.flushSoon(this);
  }

  #closed(): void {
    this.#isClosed = true;
    this.login.close();
    this.#slots = [];
    this.#next = undefined;
    this.transaction = undefined;
    this.unsubscribe();
    this.#ports.onClose();
  }
}

/** Runs it, and keeps the reply for later. */
function doneNow(run: () => Reply): () => Reply {
  try {
    const reply = run();
    return () => reply;
  } catch (error) {
    return () => replyErrorOf(error, true);
  }
}
