/**
 * Prevents concurrent imports of the same keys from the same source, which could overwrite a new value with an old one.
 * Each import stores a session and keeps renewing its TTL. If scopes overlap, the session with the lowest revision
 * holds the lock.
 */
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeStored, encodeValue, invalid, isRequestError, storeCommand } from '@holdfast/protocol';
import { DATABASE_SIGN } from '@holdfast/redis/values';
import { elapsed } from '../clocks.ts';
import { type ClusterClient, listSessions, requestOptions } from '../cluster-client.ts';
import { decodeScope, encodeScope, overlap, type Scope, type StoredScope } from '../scope.ts';

interface Stored extends StoredScope {
  readonly source: string;
  readonly holder: string;
}

const ID_PREFIX = `${DATABASE_SIGN}import-lock:`;
const TAG = 'redis-import-lock';
const TTL_MS = 10_000;
const RENEWAL_MS = 500;
const POLL_MS = 100;

class LockExpired extends Error {
  override readonly name = 'LockExpired';
  override readonly message = 'the import lock expired while the cluster or this process was stalled';
  readonly code = 'UNREACHABLE';
  readonly hint = 'run the import again; copied keys are kept';
}

export class ImportLock {
  readonly #client: ClusterClient;
  readonly #id = ID_PREFIX + randomUUID();
  #timer: NodeJS.Timeout | undefined;
  /** When the lock expires, on the monotonic clock. Its TTL counts from when the last successful renewal was sent. */
  #heldUntilMs = 0;

  constructor(client: ClusterClient) {
    this.#client = client;
  }

  /** Takes the lock, waiting for a killed import's lock to expire. @throws {RequestError} VALIDATION if a holder is alive */
  async acquire(source: string, scope: Scope, onWait: (holder: string) => void): Promise<void> {
    const own: Stored = { ...encodeScope(scope), source, holder: `process ${process.pid} on ${hostname()}` };
    const command = storeCommand(this.#id, encodeValue(own), { ttlMs: TTL_MS, tags: [TAG] });
    const sentMs = elapsed.nowMs();
    const { revision } = await this.#client.execute<'store'>(command, requestOptions);
    this.#heldUntilMs = sentMs + TTL_MS;
    this.#timer ??= setInterval(() => this.#renew(), RENEWAL_MS);
    const expiries = new Map<string, number | null>();
    for (;;) {
      const rival = await this.#findRival(source, scope, revision);
      if (rival === undefined) return;
      if (!expiries.has(rival.id)) onWait(rival.holder);
      else if (expiries.get(rival.id) !== rival.expiresAt) {
        throw invalid(
          `another import of these keys is running (${rival.holder})`,
          'stop it, or wait until it finishes',
        );
      }
      expiries.set(rival.id, rival.expiresAt);
      await sleep(POLL_MS);
    }
  }

  assertHeld(): void {
    if (elapsed.nowMs() >= this.#heldUntilMs) throw new LockExpired();
  }

  /** Never fails: a lock that cannot be deleted expires. */
  async release(): Promise<void> {
    if (this.#timer === undefined) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    await this.#client.execute<'delete'>({ type: 'delete', ids: [this.#id] }, { timeoutMs: TTL_MS }).catch(() => {});
  }

  async #renew(): Promise<void> {
    const sentMs = elapsed.nowMs();
    try {
      await this.#client.execute<'touch'>({ type: 'touch', id: this.#id, ttlMs: null }, { timeoutMs: TTL_MS });
      this.#heldUntilMs = sentMs + TTL_MS;
    } catch (error) {
      if (isRequestError(error) && error.code === 'NOT_FOUND') this.#heldUntilMs = 0;
    }
  }

  async #findRival(
    source: string,
    scope: Scope,
    revision: number,
  ): Promise<{ id: string; holder: string; expiresAt: number | null } | undefined> {
    for await (const items of listSessions(this.#client, { tag: TAG }, true)) {
      for (const { id, data, metadata } of items) {
        if (data === null || !id.startsWith(ID_PREFIX) || metadata.revision >= revision) continue;
        const other = decodeStored(data) as Stored;
        if (other.source === source && overlap(decodeScope(other), scope))
          return { id, holder: other.holder, expiresAt: metadata.expiresAt };
      }
    }
    return undefined;
  }
}
