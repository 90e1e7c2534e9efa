/**
 * The deduplication table: which writes of which client were applied, and their replies (Raft thesis §6.3).
 *
 * The record that a write was applied is needed for safety, as it prevents duplicates. It takes a few bytes, and is kept
 * until the client acknowledges the reply or has been idle for `FORGOTTEN_AFTER_MS`. The reply's body only helps a retry,
 * may take megabytes, and can be dropped: the retry then fails with RESULT_DROPPED instead of being applied again.
 *
 * From state machine version 4 the table is therefore never full, and no write is refused because of another client:
 * - Recently used clients are in memory, up to `memoryBytes`. At that limit, the oldest large bodies are dropped while
 *   they take over half of it, so that they cannot displace ordinary replies. Then the least recently used clients are
 *   spilled to a table on disk, where they expire without being read. A client returns to memory with its next write.
 * - A client keeps up to `clientBytes` of replies in memory and `spilledBytes` on disk. Large bodies are dropped first.
 * - A client that pipelines writes with large replies is slowed down, so that it can acknowledge them before any is
 *   dropped. That limit applies to one log entry: callers that never acknowledge are not held up by it.
 *
 * Invariants:
 * 1. A client is in memory or spilled, never both.
 * 2. A client has one reply, with or without its body, for each applied write within `limits.clientWindow` of its
 *    lowest pending one, and no other. Writes outside that window are refused.
 * 3. A client is forgotten only once its creation time is so old that its retries fail with CLIENT_EXPIRED, so it is
 *    never mistaken for a new client.
 * 4. Every decision depends on the log alone. A restart loses the order among clients last used in the same
 *    millisecond, so those are always treated together.
 * 5. Whether a write is applied depends neither on whether its client is spilled nor on which bodies were dropped.
 */
import { invariant, Threshold } from '@holdfast/base';
import { createdInFuture, type Failure, limits, type RequestIdentity, sinceVersion } from '@holdfast/protocol';
import type { EngineWrite } from '@holdfast/storage';
import type { Table } from '@holdfast/tables';
import { clientKey } from '../engine/keys.ts';
import type { MachineState } from '../machine-state.ts';
import type { Reply } from '../types.ts';
import { CachedReplies, largeReplyBytes } from './cached-replies.ts';
import { type Client, decodeClient, encodeClient, idOf, nameOf, type ReplyTotals } from './client-record.ts';
import { LongOutputs } from './long-outputs.ts';
import { SpilledClients } from './spilled-clients.ts';
import { isTemporaryRefusal } from './temporary-refusals.ts';
import { refuseNewClient, refuseReply } from './version-3-limits.ts';

/** The changes that a running checkpoint writes, by client name. */
interface ClientWrite {
  readonly changed: ReadonlySet<string>;
  readonly removed: ReadonlySet<string>;
  /** The encoded earlier state of clients that changed again before the checkpoint wrote them. */
  readonly early: Map<string, Uint8Array>;
}

/** How far a client's creation time may exceed log time. The creation time comes from a node whose clock may be ahead. */
export const CREATED_AHEAD_MS = 60_000;
const FORGOTTEN_AFTER_MS = limits.clientIdleMs + CREATED_AHEAD_MS;

/** The memory overhead of a client, excluding its replies. */
const CLIENT_OVERHEAD_BYTES = 512;
const memoryBytes = new Threshold('sessions.clientTableBytes', 32 * 1_048_576, [512, 8_192]);
/** The limit on one client's cached replies, which must fit into one item of a snapshot. */
const clientBytes = new Threshold('sessions.clientReplyBytes', 16 * 1_048_576, [64, 2_048]);
/** The limit on the replies of a client that is moved to disk: enough for `limits.clientWindow` ordinary replies. */
const spilledBytes = new Threshold('sessions.spilledClientReplyBytes', 65_536, [16, 512]);
export const entryReplyBytes = new Threshold('sessions.clientReplyBytesPerEntry', 1_048_576, [64, 1_024]);

const contradiction: Failure = {
  code: 'VALIDATION',
  problem: "the request's sequence number is below its lowest pending sequence number",
  hint: 'count this request as pending when you compute the lowest pending sequence number',
};

export class ClientTable {
  readonly #state: Readonly<Pick<MachineState, 'version' | 'logTimeMs'>>;
  /** In the order of last use, oldest first. */
  readonly #clients = new Map<string, Client>();
  /** The clients that have large reply bodies, in the same order. */
  readonly #withLarge = new Map<string, Client>();
  readonly #spilled: SpilledClients;
  readonly #longOutputs = new LongOutputs();
  readonly #totals: ReplyTotals = { count: 0, sizeBytes: 0, droppableBytes: 0, largeBytes: 0 };
  /** By client name: the size of its large replies in the current entry. */
  readonly #entryBytes = new Map<string, number>();
  /** The last client in `#clients`, if known. */
  #newest: Client | undefined;
  /** Caches the map key of the previous request's client, which usually sends the next request too. */
  #named: { readonly id: Uint8Array; readonly name: string } | undefined;
  /** The names of the clients that were changed or removed since the last checkpoint began. */
  #changed = new Set<string>();
  #removed = new Set<string>();
  #write: ClientWrite | undefined;

  constructor(state: Pick<MachineState, 'version' | 'logTimeMs'>, spilled: Table) {
    this.#state = state;
    this.#spilled = new SpilledClients(spilled);
  }

  /** Forgets idle clients, and enforces the memory limit. Called before each entry's batch of commands. */
  forgetIdle(timeMs: number): void {
    if (this.#entryBytes.size > 0) this.#entryBytes.clear();
    this.#longOutputs.expire(timeMs);
    for (const [name, client] of this.#clients) {
      if (client.lastUsedMs >= timeMs - FORGOTTEN_AFTER_MS) break;
      this.#remove(name, client);
    }
    if (this.#state.version >= sinceVersion.spilledClients && this.#isOverLimit()) {
      this.#dropLargeBodies();
      this.#spill();
    }
    if (this.#clients.size > 0) return;
    const isEmpty = this.#withLarge.size === 0 && Object.values(this.#totals).every((total) => total === 0);
    invariant(isEmpty, 'a table without clients counts no replies');
  }

  #isOverLimit(): boolean {
    return memoryBytes.isExceededBy(this.#totals.sizeBytes + this.#clients.size * CLIENT_OVERHEAD_BYTES);
  }

  #dropLargeBodies(): void {
    const isNeeded = () => 2 * this.#totals.droppableBytes > memoryBytes.value && this.#isOverLimit();
    for (const [name, client] of oldestWhile(this.#withLarge, isNeeded)) {
      this.#beginChange(name, client);
      client.replies.dropLargeBodies();
      this.#count(client, 1);
      this.#withLarge.delete(name);
    }
  }

  #spill(): void {
    for (const [name, client] of oldestWhile(this.#clients, () => this.#isOverLimit())) {
      const { replies, lastUsedMs } = client;
      this.#remove(name, client);
      if (spilledBytes.isExceededBy(replies.sizeBytes)) replies.dropBodies(spilledBytes.value);
      this.#spilled.put(idOf(name), client, lastUsedMs + FORGOTTEN_AFTER_MS + 1);
    }
  }

  /**
   * Runs `execute` unless this request was applied before, or the table cannot tell whether it was.
   * @returns the new reply, the cached reply or a refusal
   */
  once(identity: RequestIdentity, timeMs: number, execute: () => Reply): Reply {
    const { clientId, sequence } = identity;
    if (clientId !== this.#named?.id) this.#named = { id: clientId, name: nameOf(clientId) };
    const { name } = this.#named;
    const isVersion3 = this.#state.version < sinceVersion.spilledClients;
    const inMemory = this.#clients.get(name);
    const known = inMemory ?? (isVersion3 ? undefined : this.#spilled.get(clientId, timeMs));
    const stored = known?.replies.get(sequence);
    const cached = this.#unlessTemporary(stored);
    if (cached !== undefined) return this.#longOutputs.complete(name, sequence, cached);
    const failure = this.#check(identity, known, timeMs);
    if (failure !== undefined) return { ok: false, failure };

    const client = known ?? {
      createdMs: identity.createdMs,
      lastUsedMs: 0,
      lowestUnanswered: 0,
      replies: new CachedReplies(),
    };
    const lowestUnanswered = Math.max(client.lowestUnanswered, identity.lowestUnanswered);
    let problem = refuseBeyondWindow(sequence, lowestUnanswered);
    if (!isVersion3) {
      problem ??= this.#refuseInEntry(name);
      if (problem !== undefined) return overloaded(problem);
    }
    if (inMemory !== undefined) this.#beginChange(name, client);
    client.lowestUnanswered = lowestUnanswered;
    if (stored !== undefined) client.replies.removeFailure(sequence);
    client.replies.forgetBelow(lowestUnanswered);
    this.#longOutputs.acknowledge(name, lowestUnanswered);
    this.#count(client, 1);
    // State machine version 3 checks its limits only here, so even a refused write frees the replies it acknowledges.
    if (isVersion3) problem ??= refuseReply(client, sequence, this.#totals);
    if (problem !== undefined) return overloaded(problem);

    const reply = execute();
    this.#keep(name, client, sequence, reply, isVersion3);
    this.#longOutputs.add(name, sequence, reply, timeMs);
    if (inMemory === undefined) this.#changed.add(name);
    if (known !== inMemory) this.#spilled.delete(clientId);
    this.#markUsed(name, client, timeMs);
    return reply;
  }

  /** The cached reply to a request; undefined if it was not applied, or has been forgotten. */
  replyTo({ clientId, sequence }: RequestIdentity): Reply | undefined {
    const name = nameOf(clientId);
    const client = this.#clients.get(name) ?? this.#spilled.get(clientId, this.#state.logTimeMs);
    const cached = this.#unlessTemporary(client?.replies.get(sequence));
    return cached && this.#longOutputs.complete(name, sequence, cached);
  }

  /** Version 3 caches temporary refusals. After an upgrade they are ignored, so that retries can succeed. */
  #unlessTemporary(reply: Reply | undefined): Reply | undefined {
    return isTemporaryRefusal(reply) && this.#state.version >= sinceVersion.spilledClients ? undefined : reply;
  }

  /** Checks a request that has no cached reply. Returns a failure if it must not run. */
  #check(identity: RequestIdentity, known: Client | undefined, timeMs: number): Failure | undefined {
    if (known === undefined) {
      if (identity.createdMs < timeMs - limits.clientIdleMs) return { code: 'CLIENT_EXPIRED' };
      if (identity.createdMs > timeMs + CREATED_AHEAD_MS) return createdInFuture(identity.createdMs - timeMs);
      const problem =
        this.#state.version < sinceVersion.spilledClients ? refuseNewClient(this.#clients.size) : undefined;
      if (problem !== undefined) return { code: 'OVERLOADED', problem };
    } else if (identity.sequence < known.lowestUnanswered) {
      // The client has acknowledged this write, so the request is a late duplicate that nobody waits for.
      return { code: 'CLIENT_EXPIRED' };
    }
    return identity.sequence < identity.lowestUnanswered ? contradiction : undefined;
  }

  #refuseInEntry(name: string): string | undefined {
    if (this.#entryBytes.size === 0 || !entryReplyBytes.isReachedBy(this.#entryBytes.get(name) ?? 0)) return undefined;
    return `this client's writes have produced over ${entryReplyBytes.value} bytes of replies at once`;
  }

  #keep(name: string, client: Client, sequence: number, reply: Reply, isVersion3: boolean): void {
    const { replies } = client;
    invariant(sequence >= client.lowestUnanswered, 'an acknowledged write is not applied');
    this.#count(client, -1);
    // Do not cache a temporary refusal. It has written nothing, and every retry would get the same refusal back.
    const isKept = isVersion3 || !isTemporaryRefusal(reply);
    const sizeBytes = isKept ? replies.add(sequence, reply) : 0;
    if (!isVersion3) {
      if (largeReplyBytes.isExceededBy(sizeBytes)) {
        this.#entryBytes.set(name, (this.#entryBytes.get(name) ?? 0) + sizeBytes);
      }
      // Shrink to well below the limit. Dropping copies the remaining replies, so it should not run for every write.
      if (clientBytes.isExceededBy(replies.sizeBytes)) replies.dropBodies(0.75 * clientBytes.value);
    }
    this.#count(client, 1);
    if (this.#withLarge.size > 0) this.#withLarge.delete(name);
    if (replies.droppableBytes > 0) this.#withLarge.set(name, client);
    invariant(replies.count <= limits.clientWindow, "a client's replies lie within its window");
  }

  #markUsed(name: string, client: Client, timeMs: number): void {
    invariant(timeMs >= (this.#newest ?? client).lastUsedMs, 'clients are in the order of last use');
    client.lastUsedMs = timeMs;
    if (client === this.#newest) return;
    this.#clients.delete(name);
    this.#clients.set(name, client);
    this.#removed.delete(name);
    this.#newest = client;
  }

  /** Marks a client as changed and subtracts it from the totals. The caller must `#count` it after the change. */
  #beginChange(name: string, client: Client): void {
    this.#keepForWrite(name, client);
    this.#changed.add(name);
    this.#count(client, -1);
  }

  /** Removes a client from memory. The next checkpoint deletes its stored record. */
  #remove(name: string, client: Client): void {
    this.#keepForWrite(name, client);
    this.#clients.delete(name);
    this.#withLarge.delete(name);
    if (client === this.#newest) this.#newest = undefined;
    this.#count(client, -1);
    this.#changed.delete(name);
    this.#removed.add(name);
  }

  #count({ replies }: Client, sign: 1 | -1): void {
    const totals = this.#totals;
    totals.count += sign * replies.count;
    totals.sizeBytes += sign * replies.sizeBytes;
    totals.droppableBytes += sign * replies.droppableBytes;
    totals.largeBytes += sign * replies.largeBytes;
  }

  /** Freezes the changes so far for a checkpoint, and returns their writes. Only one checkpoint may run at a time. */
  beginWrite(): Iterable<EngineWrite> {
    const write = { changed: this.#changed, removed: this.#removed, early: new Map<string, Uint8Array>() };
    this.#write = write;
    this.#changed = new Set();
    this.#removed = new Set();
    return this.#writes(write);
  }

  endWrite(): void {
    this.#write = undefined;
  }

  /** Encodes clients lazily, because there may be many. */
  *#writes({ changed, removed, early }: ClientWrite): Generator<EngineWrite> {
    for (const name of removed) yield { type: 'del', key: clientKey(idOf(name)) };
    for (const name of changed) {
      const client = this.#clients.get(name);
      const value = early.get(name) ?? (client && encodeClient(client));
      invariant(value !== undefined, 'a changed client is in memory, or was encoded before it left');
      yield { type: 'put', key: clientKey(idOf(name)), value };
    }
  }

  /** Encodes a client that is about to change, if the running checkpoint must write its state from before the change. */
  #keepForWrite(name: string, client: Client): void {
    const write = this.#write;
    if (write?.changed.has(name) && !write.early.has(name)) write.early.set(name, encodeClient(client));
  }

  /** Loads a stored client. Call `sortLoaded` after the last one. */
  load(clientId: Uint8Array, value: Uint8Array): void {
    const client = decodeClient(value);
    invariant(this.#spilled.get(clientId, this.#state.logTimeMs) === undefined, 'a client is in memory or spilled');
    this.#clients.set(nameOf(clientId), client);
    this.#count(client, 1);
  }

  sortLoaded(): void {
    const sorted = [...this.#clients].sort(([, left], [, right]) => left.lastUsedMs - right.lastUsedMs);
    this.#clients.clear();
    for (const [name, client] of sorted) {
      this.#clients.set(name, client);
      if (client.replies.droppableBytes > 0) this.#withLarge.set(name, client);
    }
    this.#newest = undefined;
  }
}

/** Yields the oldest clients while `isNeeded`, but never stops between clients with the same time of last use. */
function* oldestWhile(clients: ReadonlyMap<string, Client>, isNeeded: () => boolean): Generator<[string, Client]> {
  let usedMs: number | undefined;
  for (const entry of clients) {
    if (entry[1].lastUsedMs !== usedMs && !isNeeded()) return;
    usedMs = entry[1].lastUsedMs;
    yield entry;
  }
}

function refuseBeyondWindow(sequence: number, lowestUnanswered: number): string | undefined {
  if (sequence < lowestUnanswered + limits.clientWindow) return undefined;
  return `this client has exceeded the limit of ${limits.clientWindow} pending writes`;
}

function overloaded(problem: string): Reply {
  return { ok: false, failure: { code: 'OVERLOADED', problem } };
}
