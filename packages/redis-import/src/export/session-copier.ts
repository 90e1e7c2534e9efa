/** Copies the cluster's sessions to their keys in the target Redis, one page at a time. */

import { invalid, type ListItem, type SessionMetadata } from '@holdfast/protocol';
import { DATABASE_SIGN } from '@holdfast/redis/values';
import { batches } from '../batches.ts';
import type { RedisConnection } from '../redis/connection.ts';
import { tryIdOf } from '../scope.ts';
import type { Change } from './change-collector.ts';
import type { ExportContext } from './context.ts';
import { commandsOf, type Entry, KeyWriter } from './key-writer.ts';
import { type Content, contentOf, hasLabels, valueOfPage } from './redis-value.ts';
import type { MemberPage, RedisKey } from './session-reader.ts';
import { StreamCommands } from './stream-commands.ts';

/** A Redis key and its session. `metadata` is undefined if the session does not exist. */
type Located = RedisKey & { readonly id: string; readonly metadata: SessionMetadata | undefined };
type Read = Located & { readonly content: Content };

/** Limits the total size of the sessions that `copyChanged` reads together. A larger session is read alone. */
const BATCH_BYTES_MAX = 1_048_576;
const copiedTypes = new Set(['string', 'hash', 'set', 'list', 'zset', 'stream', 'none']);
/** Matches the IDs of an import's checkpoints, locks and staging sessions, which are not reported as skipped. */
const importRecord = new RegExp(`^${DATABASE_SIGN}import(-lock|-staging)?:`);
const CONVERSION = 'native values converted to strings or sets';
const SPARED_STREAMS = 'streams in Redis are left unchanged; --replace --replace-streams overwrites or deletes them';
const absent: Content = { kind: 'absent' };

export class SessionCopier {
  readonly #context: ExportContext;
  readonly #connection: RedisConnection;
  readonly #writer: KeyWriter;
  readonly #onStep: () => Promise<void>;

  /** @param onStep called before each page of a large collection */
  constructor(context: ExportContext, connection: RedisConnection, onStep: () => Promise<void>) {
    this.#context = context;
    this.#connection = connection;
    this.#writer = new KeyWriter(connection, context.client, context.scope.prefix);
    this.#onStep = onStep;
  }

  async copy(sessions: readonly ListItem[]): Promise<void> {
    const { reader } = this.#context;
    const reads = sessions.flatMap((session) => {
      const { id, metadata } = session;
      const key = this.#locate(id, metadata);
      return key === undefined ? [] : contentOf(reader, session).then((content) => ({ ...key, content }));
    });
    await this.#write(await Promise.all(reads));
  }

  /** Copies changed sessions, and deletes the keys of those that are gone. */
  async copyChanged(changes: readonly (readonly [string, Change])[]): Promise<void> {
    const { reader } = this.#context;
    const metadata = await Promise.all(changes.map(([id]) => reader.metadata(id)));
    const touched: Located[] = [];
    const written: Located[] = [];
    for (const [i, [id, change]] of changes.entries()) {
      const key = this.#locate(id, metadata[i]);
      if (key !== undefined) (change === 'touch' ? touched : written).push(key);
    }
    // If setting the expiry fails, as when the Redis key has already expired, copy the whole session.
    written.push(...(await this.#setExpiry(touched)));
    for (const batch of batches(written, BATCH_BYTES_MAX, ({ metadata }) => metadata?.sizeBytes ?? 0))
      await this.#write(await Promise.all(batch.map((key) => this.#read(key))));
  }

  /**
   * Deletes the Redis keys that have no session, except for protected streams and module keys. Keys with a session get
   * its expiry. Otherwise a session that expires after this sweep, but before it is copied, would leave its old key
   * behind.
   */
  async sweep(database: number, keys: readonly Buffer[]): Promise<void> {
    const { reader, streams, outcomes, warn } = this.#context;
    const found = await Promise.all(
      keys.map(async (key): Promise<Located> => {
        const id = tryIdOf(database, key);
        return { database, key, id: id ?? '', metadata: id === undefined ? undefined : await reader.metadata(id) };
      }),
    );
    const missing = found.filter(({ metadata }) => metadata === undefined);
    const spared = await streams.protectedAmong(this.#connection, missing);
    if (spared.size > 0) warn(SPARED_STREAMS);
    const stale = missing.flatMap((each) => (spared.has(each) ? [] : each.key));
    const types = await this.#connection.callAll(stale.map((key) => ['TYPE', key]));
    const isCopy = types.map((type) => copiedTypes.has(String(type)));
    if (isCopy.includes(false)) warn('module keys in Redis are left unchanged');
    outcomes.deleted += await this.#writer.delete(stale.filter((_, i) => isCopy[i]));
    await this.#setExpiry(found);
  }

  #locate(id: string, metadata: SessionMetadata | undefined): Located | undefined {
    const { reader, notes } = this.#context;
    const key = reader.keyOf(id);
    if (key !== undefined) return { ...key, id, metadata };
    if (!importRecord.test(id)) notes.skipped.set(0, id, metadata && 'ID that is not a valid key');
    return undefined;
  }

  async #read(key: Located): Promise<Read> {
    const { reader } = this.#context;
    const session = key.metadata && (await reader.get(key.id, key.metadata));
    return { ...key, metadata: session?.metadata, content: session ? await contentOf(reader, session) : absent };
  }

  /** @returns the keys that have no expiry to set, or are missing in the target */
  async #setExpiry(keys: readonly Located[]): Promise<Located[]> {
    const failed = keys.filter((key) => expiryOf(key) === null);
    const expiring = keys.flatMap((key) => {
      const expiresAt = expiryOf(key);
      return expiresAt === null ? [] : { ...key, expiresAt };
    });
    for await (const all of this.#byDatabase(expiring)) {
      const spared = await this.#context.streams.protectedAmong(this.#connection, all);
      const group = all.filter((key) => !spared.has(key));
      const results = await this.#writer.setExpiry(group);
      failed.push(...group.filter((_, i) => !results[i]));
    }
    return failed;
  }

  /** Writes the sessions to Redis. The key of a missing or skipped session is deleted, so that no stale copy remains. */
  async #write(reads: readonly Read[]): Promise<void> {
    const { outcomes, notes, guard, streams } = this.#context;
    for await (const all of this.#byDatabase(reads)) {
      const group = await this.#skipProtected(all);
      const entries: (Entry & RedisKey & { readonly stream?: StreamCommands })[] = [];
      const gone: Buffer[] = [];
      for (const read of group) {
        const { id, database, key, content } = read;
        const entry = { database, key, expiresAt: expiryOf(read) };
        this.#note(read);
        if (isStream(content)) streams.written.add(id);
        if (content.kind === 'value') entries.push({ ...entry, commands: [...commandsOf(key, content.value)] });
        else if (content.kind === 'absent') gone.push(key);
        else if (content.kind === 'large') await this.#writeLarge(read, content.first);
        else {
          const stream = new StreamCommands(guard.version);
          entries.push({ ...entry, stream, commands: [...stream.add(key, content.rows), ...stream.end(key)] });
        }
      }
      outcomes.deleted += await this.#writer.delete(gone);
      const replies = await this.#writer.write(entries);
      for (const [i, { stream, commands, database, key }] of entries.entries())
        if (stream !== undefined) notes.converted.set(database, key, stream.lossesAfter(commands, replies[i] ?? []));
      for (const { id, content } of group) if (!isStream(content)) streams.written.delete(id);
      outcomes.copied += group.length - gone.length;
    }
  }

  /**
   * Omits the writes that would delete a stream that an application wrote to Redis, or replace it with the cluster's
   * copy, which may be outdated.
   */
  async #skipProtected(reads: readonly Read[]): Promise<Read[]> {
    const { streams, notes, warn } = this.#context;
    const candidates = reads.filter(({ content }) => content.kind === 'absent' || isStream(content));
    const spared = await streams.protectedAmong(this.#connection, candidates);
    if (spared.size > 0) warn(SPARED_STREAMS);
    for (const { database, key, metadata } of spared)
      notes.skipped.set(database, key, metadata && 'a stream in Redis, which only --replace-streams overwrites');
    return reads.filter((read) => !spared.has(read));
  }

  async #writeLarge(read: Read, first: MemberPage): Promise<void> {
    const { reader, notes, guard } = this.#context;
    const { id, database, key } = read;
    const stream = new StreamCommands(guard.version);
    const isExact = await this.#writer.writeInPages({ key, expiresAt: expiryOf(read) }, async (staging, addPage) => {
      const isWhole = await reader.eachPage(id, first, async ({ kind, items }) => {
        await this.#onStep();
        if (kind === 'stream') {
          const commands = [...stream.add(staging, items)];
          return notes.converted.set(database, key, stream.lossesAfter(commands, await addPage(commands)));
        }
        const value = valueOfPage(kind, items);
        if (value.isConverted) notes.converted.set(database, key, CONVERSION);
        await addPage([...commandsOf(staging, value)]);
      });
      if (first.kind === 'stream') await addPage([...stream.end(staging)]);
      return isWhole;
    });
    if (isExact) return;
    // The collection changed during the copy. The export watches for changes, so it will copy the key again.
    if ((await reader.metadata(id)) === undefined) await this.#writer.delete([key]);
    else notes.inexact.set(database, key, 'changed while it was copied');
  }

  #note({ database, key, metadata, content }: Read): void {
    const { skipped, inexact, converted, unlabeled } = this.#context.notes;
    const isLabeled = content.kind !== 'absent' && metadata !== undefined && hasLabels(metadata);
    skipped.set(database, key, content.kind === 'absent' ? content.skipReason : undefined);
    inexact.set(database, key, undefined);
    converted.set(database, key, content.kind === 'value' && content.value.isConverted ? CONVERSION : undefined);
    unlabeled.set(database, key, isLabeled ? 'user, tags and lifetime dropped' : undefined);
  }

  async *#byDatabase<T extends RedisKey>(keys: readonly T[]): AsyncGenerator<T[]> {
    for (const database of new Set(keys.map((key) => key.database))) {
      if (!(await this.#connection.select(database))) throw missingDatabase(this.#connection.address, database);
      yield keys.filter((key) => key.database === database);
    }
  }
}

export function missingDatabase(address: string, database: number): Error {
  return invalid(
    `Redis at ${address} has no database ${database}, which holds keys in Holdfast`,
    `set databases to at least ${database + 1} in redis.conf, or export one database with --db`,
  );
}

function isStream(content: Content): boolean {
  return (content.kind === 'large' ? content.first : content).kind === 'stream';
}

function expiryOf({ metadata }: Located): number | null {
  return metadata?.expiresAt ?? null;
}
