/** Writes keys to the selected database of the target. A reader never sees a partial value, or one without its expiry. */
import { randomUUID } from 'node:crypto';
import { formatBytes } from '@holdfast/base';
import { RedisClock } from '../clocks.ts';
import type { ClusterClient } from '../cluster-client.ts';
import type { RedisCommand, RedisConnection, RedisReply } from '../redis/connection.ts';
import { RedisUnavailable } from '../redis/errors.ts';
import type { RedisValue } from './redis-value.ts';

export interface Expiring {
  readonly key: Buffer;
  /** The expiry time, by the Holdfast cluster's clock. */
  readonly expiresAt: number | null;
}

export type Entry = Expiring & { readonly commands: readonly RedisCommand[] };
type Send = (commands: readonly RedisCommand[]) => Promise<readonly RedisReply[]>;

const addCommands = { string: 'SET', hash: 'HSET', set: 'SADD', list: 'RPUSH', zset: 'ZADD' } as const;
/** Arguments per command. The number is even, so that field-value and score-member pairs stay together. */
const ARGUMENTS_MAX = 2_000;
/**
 * The TTL of the temporary key in which a collection is built. Each page renews it, so the key expires only if the
 * export stops.
 */
const STAGING_TTL_MS = 120_000;
/** The lowest limit on the size of a value that Redis can be configured with. */
const BULK_LIMIT_BYTES_MIN = 1_048_576;

export class KeyWriter {
  readonly #connection: RedisConnection;
  readonly #cluster: Pick<ClusterClient, 'clusterNowMs'>;
  readonly #prefix: Buffer;
  readonly #clock: RedisClock;

  /** @param prefix the prefix for temporary keys, which Redis's ACL must allow */
  constructor(connection: RedisConnection, cluster: ClusterClient, prefix: Buffer) {
    this.#connection = connection;
    this.#cluster = cluster;
    this.#prefix = prefix;
    this.#clock = new RedisClock(connection);
  }

  /** @returns the replies to the commands of each entry */
  async write(entries: readonly Entry[]): Promise<(readonly RedisReply[])[]> {
    if (entries.length === 0) return [];
    const skewMs = await this.#skewMs();
    const all: RedisCommand[] = [];
    const ranges = entries.map(({ key, commands, expiresAt }) => {
      if (commands[0]?.[0] !== 'SET') all.push(['UNLINK', key]);
      const range = [all.length, all.length + commands.length];
      all.push(...commands);
      if (expiresAt !== null) all.push(['PEXPIREAT', key, expiresAt + skewMs]);
      return range;
    });
    const replies = await this.#transaction(all);
    return ranges.map((range) => replies.slice(...range));
  }

  /** Builds a collection under a staging key, and then moves it into place. @param fill adds at least one page */
  async writeInPages<T>(
    { key, expiresAt }: Expiring,
    fill: (staging: Buffer, addPage: Send) => Promise<T>,
  ): Promise<T> {
    const connection = this.#connection;
    const staging = Buffer.concat([this.#prefix, Buffer.from(`holdfast-export-staging:${randomUUID()}`)]);
    let isFirst = true;
    const send: Send = async (commands) => {
      const [isIntact, ...replies] = await this.#transaction([['PEXPIRE', staging, STAGING_TTL_MS], ...commands], key);
      if (!isFirst && isIntact !== 1) throw new RedisUnavailable(connection.address, 'it lost a partly copied key');
      isFirst = false;
      return replies;
    };
    try {
      const result = await fill(staging, (commands) => send([...commands, ['PEXPIRE', staging, STAGING_TTL_MS]]));
      // Check that the staging key still exists. If it were gone, the transaction below would UNLINK the old value and
      // then fail at RENAME.
      await send([]);
      const expiry = expiresAt === null ? ['PERSIST', key] : ['PEXPIREAT', key, expiresAt + (await this.#skewMs())];
      await connection.transaction([['UNLINK', key], ['RENAME', staging, key], expiry]);
      return result;
    } catch (error) {
      await this.delete([staging]).catch(() => {});
      throw error;
    }
  }

  /** @returns for each key whether it exists and now has that expiry */
  async setExpiry(keys: readonly (Expiring & { readonly expiresAt: number })[]): Promise<boolean[]> {
    const skewMs = await this.#skewMs();
    const commands = keys.map(({ key, expiresAt }) => ['PEXPIREAT', key, expiresAt + skewMs]);
    return (await this.#connection.callAll(commands)).map((reply) => reply === 1);
  }

  /** Uses no transaction, which a full Redis would refuse. @returns how many keys existed */
  async delete(keys: readonly Buffer[]): Promise<number> {
    return keys.length === 0 ? 0 : Number(await this.#connection.call(['UNLINK', ...keys]));
  }

  /**
   * The target's clock minus the cluster's, for converting expiry times. The export sends absolute times instead of
   * TTLs, so that a delayed write cannot extend a key's life.
   */
  async #skewMs(): Promise<number> {
    await this.#clock.synchronize();
    return Math.round(this.#clock.nowMs - (this.#cluster.clusterNowMs() ?? Date.now()));
  }

  /**
   * Runs a transaction. If Redis disconnects, as it does for an oversized value, the error names the key with the
   * largest value, provided that value reaches `BULK_LIMIT_BYTES_MIN`.
   * @param stagedKey the real key, which errors name instead of its staging key
   */
  async #transaction(commands: readonly RedisCommand[], stagedKey?: Buffer): Promise<readonly RedisReply[]> {
    try {
      return await this.#connection.transaction(commands);
    } catch (error) {
      const sizeOf = (command: RedisCommand) =>
        command.reduce<number>((most, word) => Math.max(most, Buffer.isBuffer(word) ? word.length : 0), 0);
      const largest = commands.reduce((left, right) => (sizeOf(right) > sizeOf(left) ? right : left));
      if (!(error instanceof RedisUnavailable) || sizeOf(largest) < BULK_LIMIT_BYTES_MIN) throw error;
      const key = String(stagedKey ?? largest[1]).slice(0, 100);
      throw new RedisUnavailable(
        this.#connection.address,
        `${error.problem}, while the key ${key} was sent with a value of ${formatBytes(sizeOf(largest))}`,
        'if proto-max-bulk-len or client-query-buffer-limit is lower, raise it; then run the command again',
      );
    }
  }
}

export function* commandsOf(key: Buffer, { type, args }: RedisValue): Generator<RedisCommand> {
  for (let start = 0; start < args.length; start += ARGUMENTS_MAX)
    yield [addCommands[type], key, ...args.slice(start, start + ARGUMENTS_MAX)];
}
