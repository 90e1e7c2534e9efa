/** Which writes of which client were applied, and what they came to (Raft thesis §6.3). */
import { bornTooLate, decodeArray, type Failure, Fields, limits, type RequestIdentity } from '@holdfast/protocol';
import type { EngineWrite } from '@holdfast/storage';
import { clientKey } from '../engine/keys.ts';
import { PackWriter } from '../pack-writer.ts';
import type { Reply } from '../types.ts';
import { KeptReplies } from './kept-replies.ts';
import { decodeReply } from './reply-codec.ts';

interface Client {
  readonly bornMs: number;
  lastUsedMs: number;
  /** Replies below are forgotten: the client has them. */
  lowestUnanswered: number;
  readonly replies: KeptReplies;
}

/** Clients by name that a write tells the engine of. */
interface ClientWrite {
  readonly changed: ReadonlySet<string>;
  readonly forgotten: ReadonlySet<string>;
  /** Values of those that changed again before they were drawn. */
  readonly early: Map<string, Uint8Array>;
}

/** A client's birth may lie this far after the entry's time: the node that told it the time may run ahead a little. */
const bornAheadMs = 60_000;
/**
 * An unused client is forgotten later than unknown ones are refused, by what its birth may lie ahead. So a client that
 * was forgotten is always refused, and never taken for a new one.
 */
const forgottenAfterMs = limits.clientIdleMs + bornAheadMs;
/** Kept replies in all, and the bytes of large ones, in all and of one client; every node counts them alike. */
const repliesMax = 1_000_000;
const largeBytesMax = 64 * 1_048_576;

/** What stands before the replies of a client in the engine: three numbers. */
const clientHeadBytes = 32;

const contradiction: Failure = {
  code: 'VALIDATION',
  problem: "the request's sequence number is below its lowest pending sequence number",
  hint: 'count this request as pending when you compute the lowest pending sequence number',
};

/** The dedupe table. All decisions depend on log time only, so every node keeps and forgets the same clients. */
export class ClientTable {
  /** In the order of last use, oldest first. */
  readonly #clients = new Map<string, Client>();
  #replyCount = 0;
  #largeBytes = 0;
  /** The last in the map. */
  #newest: Client | undefined;
  /** Who asked last: most often it is the next too. */
  #named: { readonly id: Uint8Array; readonly name: string } | undefined;
  /** Since the last write began; all of them are there. */
  #changed = new Set<string>();
  #forgotten = new Set<string>();
  /** The one that runs. */
  #write: ClientWrite | undefined;

  get size(): number {
    return this.#clients.size;
  }

  /** Drops clients that were not heard of for long. Called once per entry, before its commands. */
  forgetIdle(timeMs: number): void {
    for (const [name, client] of this.#clients) {
      if (client.lastUsedMs >= timeMs - forgottenAfterMs) return;
      this.#keepForWrite(name, client);
      this.#clients.delete(name);
      if (client === this.#newest) this.#newest = undefined;
      this.#forgetBelow(client, Number.POSITIVE_INFINITY);
      this.#changed.delete(name);
      this.#forgotten.add(name);
    }
  }

  /**
   * Runs `execute` unless this request was applied before, or nobody can tell whether it was.
   * @returns the reply: a new one, the one kept, or a refusal
   */
  once(identity: RequestIdentity, timeMs: number, execute: () => Reply): Reply {
    if (identity.clientId !== this.#named?.id) this.#named = { id: identity.clientId, name: nameOf(identity.clientId) };
    const { name } = this.#named;
    const known = this.#clients.get(name);
    if (known === undefined) {
      const refusal = this.#refuseNew(identity, timeMs);
      if (refusal !== undefined) return { ok: false, failure: refusal };
    } else {
      const kept = known.replies.get(identity.sequence);
      if (kept !== undefined) return kept;
      // Answered and forgotten on the client's own word: a late copy that nobody waits for.
      if (identity.sequence < known.lowestUnanswered) return { ok: false, failure: { code: 'CLIENT_EXPIRED' } };
    }
    if (identity.sequence < identity.lowestUnanswered) return { ok: false, failure: contradiction };
    if (known !== undefined) {
      this.#keepForWrite(name, known);
      this.#changed.add(name);
    }
    const client = known ?? newClient(identity);
    // First, since it makes the room that the request may need.
    client.lowestUnanswered = Math.max(client.lowestUnanswered, identity.lowestUnanswered);
    this.#forgetBelow(client, client.lowestUnanswered);
    const overload = this.#overloadOf(client, identity.sequence);
    if (overload !== undefined) return { ok: false, failure: { code: 'OVERLOADED', problem: overload } };
    const reply = execute();
    this.#keep(client, identity.sequence, reply);
    if (known === undefined) this.#changed.add(name);
    client.lastUsedMs = timeMs;
    if (client !== this.#newest) {
      // To the end of the map: the order of last use.
      if (known !== undefined) this.#clients.delete(name);
      this.#clients.set(name, client);
      this.#forgotten.delete(name);
      this.#newest = client;
    }
    return reply;
  }

  /** The reply of a request that was applied, as long as it is kept. */
  replyTo({ clientId, sequence }: RequestIdentity): Reply | undefined {
    return this.#clients.get(nameOf(clientId))?.replies.get(sequence);
  }

  /** Why no reply can be kept for one more request of a client; undefined when it can. */
  #overloadOf({ lowestUnanswered, replies }: Client, sequence: number): string | undefined {
    const { clientKeptBytesMax } = limits;
    const { largeBytes } = replies;
    if (sequence >= lowestUnanswered + limits.clientWindow) {
      return `this client has exceeded the limit of ${limits.clientWindow} pending writes`;
    }
    if (this.#replyCount >= repliesMax)
      return `the cluster has reached its limit of ${repliesMax} unacknowledged write replies`;
    // The lowest is taken: those behind it, which fill the room, can be forgotten only after it. So there are at most two
    // large replies beyond the limit, and small ones in all other places of the window: one item of a snapshot.
    if (largeBytes >= clientKeptBytesMax && sequence !== lowestUnanswered) {
      return `this client has ${largeBytes} bytes of unacknowledged take and transaction replies; the limit is ${clientKeptBytesMax}`;
    }
    if (this.#largeBytes >= largeBytesMax) {
      return `the cluster retains too many unacknowledged take and transaction replies (${this.#largeBytes} bytes)`;
    }
    return undefined;
  }

  #refuseNew(identity: RequestIdentity, timeMs: number): Failure | undefined {
    if (identity.bornMs < timeMs - limits.clientIdleMs) return { code: 'CLIENT_EXPIRED' };
    if (identity.bornMs > timeMs + bornAheadMs) {
      return bornTooLate(identity.bornMs - timeMs);
    }
    if (this.#clients.size >= limits.clientsMax) {
      return {
        code: 'OVERLOADED',
        problem: `the cluster has reached its limit of ${limits.clientsMax} clients with recent writes`,
      };
    }
    return undefined;
  }

  #keep({ replies }: Client, sequence: number, reply: Reply): void {
    const before = replies.largeBytes;
    replies.add(sequence, reply);
    this.#replyCount += 1;
    this.#largeBytes += replies.largeBytes - before;
  }

  #forgetBelow({ replies }: Client, sequence: number): void {
    const { count, largeBytes } = replies;
    replies.forgetBelow(sequence);
    this.#replyCount -= count - replies.count;
    this.#largeBytes -= largeBytes - replies.largeBytes;
  }

  /** Sets the changes up to now apart, to be written. One such set at a time. */
  beginWrite(): Iterable<EngineWrite> {
    const write = { changed: this.#changed, forgotten: this.#forgotten, early: new Map<string, Uint8Array>() };
    this.#write = write;
    this.#changed = new Set();
    this.#forgotten = new Set();
    return this.#writes(write);
  }

  endWrite(): void {
    this.#write = undefined;
  }

  /** Made as they are drawn: clients may be many. */
  *#writes({ changed, forgotten, early }: ClientWrite): Generator<EngineWrite> {
    for (const name of forgotten) yield { type: 'del', key: clientKey(idOf(name)) };
    for (const name of changed) {
      const client = this.#clients.get(name);
      const value = early.get(name) ?? (client && encodeClient(client));
      if (value !== undefined) yield { type: 'put', key: clientKey(idOf(name)), value };
    }
  }

  /** Before a client changes: the write that runs tells of it as it was when that began. */
  #keepForWrite(name: string, client: Client): void {
    const write = this.#write;
    if (write?.changed.has(name) && !write.early.has(name)) write.early.set(name, encodeClient(client));
  }

  /** Loads what was written. Call `sortLoaded` after the last. */
  load(clientId: Uint8Array, value: Uint8Array): void {
    const client = decodeClient(value);
    this.#clients.set(nameOf(clientId), client);
    this.#replyCount += client.replies.count;
    this.#largeBytes += client.replies.largeBytes;
  }

  /** Puts loaded clients into the order of last use. */
  sortLoaded(): void {
    const sorted = [...this.#clients].sort(([, left], [, right]) => left.lastUsedMs - right.lastUsedMs);
    this.#clients.clear();
    for (const [name, client] of sorted) this.#clients.set(name, client);
    this.#newest = undefined;
  }
}

function newClient(identity: RequestIdentity): Client {
  return {
    bornMs: identity.bornMs,
    lastUsedMs: 0,
    lowestUnanswered: 0,
    replies: new KeptReplies(),
  };
}

/** A client id as a string of eight characters, to be found in a map. */
function nameOf(id: Uint8Array): string {
  const pair = (i: number) => ((id[i] ?? 0) << 8) | (id[i + 1] ?? 0);
  return String.fromCharCode(pair(0), pair(2), pair(4), pair(6), pair(8), pair(10), pair(12), pair(14));
}

/** Of a client, by its name. */
function idOf(name: string): Uint8Array {
  const id = new Uint8Array(2 * name.length);
  for (let i = 0; i < name.length; i++) {
    id[2 * i] = name.charCodeAt(i) >>> 8;
    id[2 * i + 1] = name.charCodeAt(i) & 0xff;
  }
  return id;
}

/** The engine's value: an array of three numbers, and of three values for each reply. */
function encodeClient({ bornMs, lastUsedMs, lowestUnanswered, replies }: Client): Uint8Array {
  replies.trim();
  const to = new PackWriter(replies.sizeBytes + clientHeadBytes);
  to.array(3 + 3 * replies.count);
  for (const value of [bornMs, lastUsedMs, lowestUnanswered]) to.integer(value);
  replies.writeTo(to);
  return to.bytes.subarray(0, to.length);
}

function decodeClient(value: Uint8Array): Client {
  const fields = new Fields(decodeArray(value, 'a client of the dedupe table'), 'a client of the dedupe table');
  const client: Client = {
    bornMs: fields.integer('bornMs'),
    lastUsedMs: fields.integer('lastUsedMs'),
    lowestUnanswered: fields.integer('lowestUnanswered'),
    replies: new KeptReplies(),
  };
  while (fields.left > 0) {
    const sequence = fields.integer('sequence');
    client.replies.add(sequence, decodeReply(fields.integer('code'), fields.bytes('reply')));
  }
  return client;
}
