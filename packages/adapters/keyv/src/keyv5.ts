import { KeyvStoreBase } from './keyv-store-base.ts';

/** A store for Keyv 5: times to live are in milliseconds from now. */
export class Keyv5Holdfast extends KeyvStoreBase {
  /** Keyv 5 offers `iterator` only if `dialect` names a database that it knows. Of those, etcd is most like Holdfast. */
  readonly opts = { dialect: 'etcd', url: '' };

  /**
   * Returns the value, or undefined if the key does not exist. A failure is also emitted as `error`, because Keyv 5
   * swallows the rejection and reports a cache miss.
   */
  override async get(key: string): Promise<unknown> {
    try {
      return await this.read(key);
    } catch (error) {
      if (this.listenerCount('error') > 0) this.emit('error', error);
      throw error;
    }
  }

  /** @param ttlMs omit or pass 0 for no expiry */
  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    return this.put(key, value, ttlMs);
  }

  async setMany(entries: { key: string; value: unknown; ttl?: number | undefined }[]): Promise<boolean[]> {
    return this.putEach(entries, ({ ttl }) => ttl);
  }

  /** Deletes the keys and returns whether any existed. */
  async deleteMany(keys: string[]): Promise<boolean> {
    return (await this.deleteEach(keys)).includes(true);
  }
}
