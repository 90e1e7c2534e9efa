import type { LoadedSession, SessionMetadata } from '@holdfast/client';
import { isInOtherDatabase, isRequestError } from '@holdfast/protocol';
import { CallOrder, KeyList } from './call-order.ts';
import { headOf, idOf, isHashed } from './long-keys.ts';
import { type AnyClient, type KeyStoreOptions, settingsOf } from './options.ts';
import { mapPages, pagesOf, readMany } from './pages.ts';

export interface Found {
  readonly value: unknown;
  /** How long it lives on; undefined: for good. Not a time, since clocks of machines differ. */
  readonly leftMs: number | undefined;
}

interface PutOptions {
  /** Default: no expiry. */
  readonly ttlMs?: number | undefined;
  /** The value ends so long after the key was first put, however often it is put again. Default: never so. */
  readonly lifetimeMs?: number | undefined;
}

interface Entry extends PutOptions {
  readonly key: string;
  readonly value: unknown;
}

/**
 * Keys of any length below one prefix, each with a value. Methods fail with a `RequestError`. The timeout applies to
 * each request, so a call for many keys takes as long as it needs.
 * A key that is too long for an id is stored under its hash, and beside its value, so that lists can tell it.
 */
export class KeyStore {
  readonly client: AnyClient;
  readonly #ownsClient: boolean;
  readonly #prefix: string;
  readonly #deadline: { readonly timeoutMs: number };
  readonly #order = new CallOrder();

  /** @throws {RequestError} VALIDATION */
  constructor(options: KeyStoreOptions, defaultPrefix: string) {
    const { client, ownsClient, prefix, timeoutMs } = settingsOf(options, defaultPrefix);
    this.client = client;
    this.#ownsClient = ownsClient;
    this.#prefix = prefix;
    this.#deadline = { timeoutMs };
  }

  /** Undefined when there is none. */
  async get(key: string): Promise<Found | undefined> {
    const session = await this.#order.run(key, () => this.client.get(this.#idOf(key), this.#deadline));
    return session && this.#found(session);
  }

  /** Reads and deletes: of several who ask, one gets the value. */
  async take(key: string): Promise<Found | undefined> {
    const session = await this.#order.run(key, () => this.client.take(this.#idOf(key), this.#deadline));
    return session && this.#found(session);
  }

  async put(key: string, value: unknown, options: PutOptions = {}): Promise<void> {
    const calledAtMs = performance.now();
    await this.#order.write(key, () => this.#put({ ...options, key, value }, calledAtMs));
  }

  /** Not atomic: after a failure, some entries may have been written. A negative `ttlMs` deletes the key. */
  async putMany(entries: readonly Entry[]): Promise<void> {
    const calledAtMs = performance.now();
    await this.#writeMany<Entry, unknown>(
      pagesOf(entries, bytesOf),
      ({ key }) => key,
      (entry) => ((entry.ttlMs ?? 0) < 0 ? this.#delete(entry.key) : this.#put(entry, calledAtMs)),
    );
  }

  async #put({ key, value, ttlMs, lifetimeMs }: Entry, calledAtMs: number): Promise<void> {
    // A value must not expire later because its write has waited. Whole seconds keep other times to live exact.
    const waitedMs = Math.floor((performance.now() - calledAtMs) / 1_000) * 1_000;
    const options = { ttlMs: ttlMs && waitedMs > 0 ? Math.max(1, ttlMs - waitedMs) : ttlMs, lifetimeMs };
    const name = this.#prefix + key;
    const id = idOf(name);
    const data = isHashed(id) ? { name, value } : value;
    await this.client.store(id, data, { ...this.#deadline, ...givenOf(options) }).catch(unlessApplied);
  }

  /**
   * Adds one to a counter, which is a field of an object, and answers the sum; undefined when there is none.
   * @param ttlMs of a counter that is made; 0: none is made
   */
  async increment(key: string, field: string, ttlMs: number | undefined): Promise<number | undefined> {
    const options = { ...this.#deadline, create: ttlMs !== 0, ...givenOf({ ttlMs: ttlMs || undefined }) };
    return (await this.#order.write(key, () => this.client.increment(this.#idOf(key), field, options)))?.value;
  }

  /** Whether it was there; true if the cluster no longer knows. */
  async delete(key: string): Promise<boolean> {
    return this.#order.run(key, () => this.#delete(key));
  }

  /** Returns whether each key existed. Not atomic: after a failure, some keys may have been deleted. */
  deleteMany(keys: readonly string[]): Promise<boolean[]> {
    return this.#writeMany(
      pagesOf(keys),
      (key) => key,
      (key) => this.#delete(key),
    );
  }

  async #delete(key: string): Promise<boolean> {
    return (await this.client.delete(this.#idOf(key), this.#deadline).catch(unlessApplied)) !== 0;
  }

  #writeMany<T, R>(pages: readonly T[][], keyOf: (item: T) => string, write: (item: T) => Promise<R>): Promise<R[]> {
    if (pages.length === 1) return mapPages(pages, (item) => this.#order.write(keyOf(item), () => write(item)));
    return this.#order.bulkWrite(new KeyList(() => pages.flat().map(keyOf)), () => mapPages(pages, write));
  }

  /** What is known of a key, without counting an access; undefined when there is none. */
  async meta(key: string): Promise<SessionMetadata | undefined> {
    return this.#order.run(key, () => this.client.meta(this.#idOf(key), this.#deadline));
  }

  /** All keys that begin with `start`, in no particular order. Those made or deleted meanwhile may be told or not. */
  async keys(start = ''): Promise<string[]> {
    await this.#order.afterBulkWrites(start);
    return this.#keys(start);
  }

  async #keys(start: string): Promise<string[]> {
    const keys: string[] = [];
    const hashedIds: string[] = [];
    const add = (name: string | undefined): void => {
      const key = this.#keyIn(name, start);
      if (key !== undefined) keys.push(key);
    };
    for await (const { id } of this.client.listAll(filterOf(this.#prefix + start), this.#deadline)) {
      if (isHashed(id)) hashedIds.push(id);
      else add(id);
    }
    await readMany(hashedIds, async (id) => add(nameOf(await this.client.get(id, this.#deadline))));
    return keys;
  }

  /** Like `keys`, with the values. */
  async *entries(start = ''): AsyncGenerator<[key: string, Found], void> {
    await this.#order.afterBulkWrites(start);
    for await (const session of this.client.loadAll(filterOf(this.#prefix + start), this.#deadline)) {
      const key = this.#keyIn(nameOf(session), start);
      if (key !== undefined) yield [key, this.#found(session)];
    }
  }

  /**
   * Deletes all keys that begin with `start`. Later calls for such keys wait for it, so they read no old value and lose
   * no new one.
   */
  async clear(start = ''): Promise<void> {
    await this.#order.bulkWrite(start, () => this.#clear(start));
  }

  async #clear(start: string): Promise<unknown> {
    const name = this.#prefix + start;
    if (name === '') return this.client.deleteMatching({}, { ...this.#deadline, except: isInOtherDatabase });
    if (headOf(name) === name) return this.client.deleteMatching(filterOf(name), this.#deadline);
    // An ID contains only the beginning of such a long key.
    return mapPages(pagesOf(await this.#keys(start)), (key) => this.#delete(key));
  }

  /** How long a key lives on by the cluster's time; undefined: for good. */
  leftMsOf({ expiresAt }: SessionMetadata): number | undefined {
    // Of another installed copy of the client, an old one may not know that time.
    return expiresAt === null ? undefined : Math.max(1, expiresAt - (this.client.clusterNowMs?.() ?? Date.now()));
  }

  #found(session: LoadedSession<unknown>): Found {
    return { value: valueIn(session), leftMs: this.leftMsOf(session.metadata) };
  }

  /** Closes the client if the store made it. */
  async close(): Promise<void> {
    if (this.#ownsClient) await this.client.close();
  }

  #idOf(key: string): string {
    return idOf(this.#prefix + key);
  }

  /** Without the prefix; undefined for the name of another. */
  #keyIn(name: string | undefined, start: string): string | undefined {
    return name?.startsWith(this.#prefix + start) === true ? name.slice(this.#prefix.length) : undefined;
  }
}

/** Rethrows an error, except that of a write which was applied although its reply was dropped. */
function unlessApplied(error: unknown): undefined {
  if (!isRequestError(error) || error.code !== 'RESULT_DROPPED') throw error;
}

/** Keyv and unstorage pass serialized values. Other values are limited only by their number. */
function bytesOf({ value }: Entry): number {
  return typeof value === 'string' || value instanceof Uint8Array ? value.length : 0;
}

/** What is kept under a hash. */
interface Named {
  readonly name: string;
  readonly value: unknown;
}

/** Undefined for a counter, which is made without its name. */
function namedOf({ id, data }: LoadedSession<unknown>): Named | undefined {
  if (!isHashed(id) || typeof data !== 'object' || data === null) return undefined;
  return 'name' in data && 'value' in data ? (data as Named) : undefined;
}

function nameOf(session: LoadedSession<unknown> | undefined): string | undefined {
  return session && (namedOf(session)?.name ?? session.id);
}

function valueIn(session: LoadedSession<unknown>): unknown {
  const named = namedOf(session);
  return named === undefined ? session.data : named.value;
}

function filterOf(start: string): { prefix?: string } {
  const prefix = headOf(start);
  return prefix === '' ? {} : { prefix };
}

/** Without what is undefined. */
function givenOf({ ttlMs, lifetimeMs }: PutOptions): { ttlMs?: number; lifetimeMs?: number } {
  return { ...(ttlMs === undefined ? {} : { ttlMs }), ...(lifetimeMs === undefined ? {} : { lifetimeMs }) };
}
