/** Writes keys to the cluster. It replaces or deletes only unmodified sessions that came from the same source. */
import {
  housekeepingDeletion,
  limits,
  type RequestOf,
  type Session,
  type SessionMetadata,
  storeCommand,
} from '@holdfast/protocol';
import { type ClusterClient, ignoring, readSession, requestOptions } from '../cluster-client.ts';
import type { Outcome } from '../options.ts';
import type { Ownership } from '../ownership.ts';
import { hasMembers, type SourceClock, type SourceKey, type SourceMembers } from '../source/key-reader.ts';
import { uploadCollection } from './collection-upload.ts';
import type { ImportLock } from './import-lock.ts';
import { digestOf, isUnmodified, isUnmodifiedCollection, markerOf, tagOf } from './marker.ts';

/** `absent`: nothing to write or delete. `foreign`: the session came from another source. */
export type WriteResult = Outcome | 'absent' | 'foreign';

type CollectionKey = SourceKey & { readonly data: SourceMembers };

/** A delayed write starts its TTL late. A session that would outlive its Redis key by more than this is rewritten. */
const EXPIRY_LAG_MS_MAX = 3_000;

export class SessionWriter {
  readonly #client: ClusterClient;
  readonly #clock: SourceClock;
  readonly #lock: ImportLock;
  readonly #ownership: Ownership;

  constructor(client: ClusterClient, clock: SourceClock, lock: ImportLock, ownership: Ownership) {
    this.#client = client;
    this.#clock = clock;
    this.#lock = lock;
    this.#ownership = ownership;
  }

  /** @param isProbablyNew try to create the session without reading it first */
  async write(id: string, key: SourceKey, isProbablyNew: boolean): Promise<WriteResult> {
    const startedMs = this.#clock.nowMs;
    const isCreated = isProbablyNew && (await this.#create(id, key)) === 'created';
    const result = isCreated ? 'created' : await this.#reconcile(id, key, true);
    if (key.expiresAt !== null && this.#clock.nowMs - startedMs > EXPIRY_LAG_MS_MAX)
      await this.#reconcile(id, key, false);
    // Read the session once to mark it as used: a quota may evict expiring sessions that were never read.
    if (key.expiresAt !== null && (result === 'created' || result === 'updated')) await this.#read(id);
    return result;
  }

  /** Undefined if the session is gone or too large. A session that is too large still counts as accessed. */
  #read(id: string): Promise<Session | undefined> {
    return ignoring('TOO_LARGE', readSession(this.#client, 'get', id));
  }

  async #reconcile(id: string, key: SourceKey, mayCreate: boolean): Promise<WriteResult> {
    const metadata = await readSession(this.#client, 'meta', id);
    if (metadata === undefined) return mayCreate ? this.#create(id, key) : 'absent';
    const marker = markerOf(metadata);
    if (marker === undefined) return 'kept';
    if (!this.#ownership.owns(id, marker)) return key.data === undefined ? 'absent' : 'foreign';
    if (this.#isCurrent(id, metadata, key)) {
      if (key.expiresAt !== null && metadata.accessCount === 0) await this.#read(id);
      return 'unchanged';
    }
    const result = await this.#replace(id, metadata, key);
    // No result means that the session is gone or has changed. If it was due to expire, recreate it. Otherwise an
    // application wrote it, so leave it alone.
    const hasExpired = metadata.expiresAt !== null && metadata.expiresAt <= this.#clusterNowMs + EXPIRY_LAG_MS_MAX;
    return result ?? (hasExpired && mayCreate ? this.#create(id, key) : 'kept');
  }

  async #create(id: string, key: SourceKey): Promise<WriteResult> {
    if (this.#isLiveCollection(key)) return (await this.#upload(id, null, key)) ? 'created' : 'kept';
    const store = this.#storeCommand(id, key);
    if (store === undefined) return 'absent';
    this.#lock.assertHeld();
    return (await ignoring('CONFLICT', this.#client.execute<'store'>(store, requestOptions))) ? 'created' : 'kept';
  }

  /** Replaces or deletes an unmodified copy. Undefined if it is gone, too large to read, or no longer at this revision. */
  async #replace(id: string, metadata: SessionMetadata, key: SourceKey): Promise<WriteResult | undefined> {
    const { revision, ttlMs } = metadata;
    if (!isUnmodifiedCollection(metadata)) {
      const session = await this.#read(id);
      if (session === undefined) return undefined;
      if (!isUnmodified(session)) return 'kept';
    }
    if (this.#isLiveCollection(key)) return (await this.#upload(id, revision, key)) ? 'updated' : undefined;
    const store = this.#storeCommand(id, key);
    // Delete and recreate the session: an expiry other than creation time plus TTL would look like an application's
    // change.
    const thenDo = [...housekeepingDeletion(id, ttlMs), ...(store === undefined ? [] : [store])];
    this.#lock.assertHeld();
    const txn = { type: 'txn', guards: [{ type: 'revision', id, revision }], thenDo, elseDo: [] } as const;
    if (!(await this.#client.execute<'txn'>(txn, requestOptions)).succeeded) return undefined;
    return store === undefined ? 'deleted' : 'updated';
  }

  #isLiveCollection(key: SourceKey): key is CollectionKey {
    return hasMembers(key.data) && !this.#hasExpired(key.expiresAt);
  }

  /** False if the session is not at this revision. */
  async #upload(id: string, ifRevision: number | null, { data, expiresAt }: CollectionKey): Promise<boolean> {
    // The `content` getter sorts the members, which must happen before the upload. Read `content` again below, because
    // a large stream is reread from Redis during the upload and may have changed.
    void data.content;
    return uploadCollection(this.#client, data, () => {
      this.#lock.assertHeld();
      return { id, ifRevision, ...this.#attributes(id, data.content, expiresAt) };
    });
  }

  /** Undefined if the key is missing, skipped or expired. */
  #storeCommand(id: string, { data, expiresAt }: SourceKey): RequestOf<'store'> | undefined {
    if (!(data instanceof Uint8Array) || this.#hasExpired(expiresAt)) return undefined;
    return { ...storeCommand(id, data, { ifAbsent: true }), ...this.#attributes(id, data, expiresAt) };
  }

  #hasExpired(expiresAt: number | null): boolean {
    return expiresAt !== null && expiresAt <= this.#clock.nowMs;
  }

  #attributes(id: string, content: Uint8Array, expiresAt: number | null): Pick<SessionMetadata, 'ttlMs' | 'tags'> {
    const ttlMs =
      expiresAt === null ? null : Math.max(1, Math.min(Math.ceil(expiresAt - this.#clock.nowMs), limits.ttlMsMax));
    return {
      ttlMs,
      tags: [tagOf({ sourceId: this.#ownership.sourceId, expiresAt, ttlMs, digest: digestOf(id, content) })],
    };
  }

  #isCurrent(id: string, metadata: SessionMetadata, { data, expiresAt }: SourceKey): boolean {
    const marker = markerOf(metadata);
    if (data === undefined || marker?.digest !== digestOf(id, contentOf(data))) return false;
    if (expiresAt === null || marker.expiresAt === null) return expiresAt === marker.expiresAt;
    const lagMs = (metadata.expiresAt ?? 0) - this.#clusterNowMs - (expiresAt - this.#clock.nowMs);
    return (
      lagMs <= EXPIRY_LAG_MS_MAX && Math.abs(marker.expiresAt - expiresAt) < (this.#clock.hasExactExpiry ? 1 : 1_000)
    );
  }

  get #clusterNowMs(): number {
    return this.#client.clusterNowMs() ?? Date.now();
  }
}

function contentOf(data: Uint8Array | SourceMembers): Uint8Array {
  return hasMembers(data) ? data.content : data;
}
