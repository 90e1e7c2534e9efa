import type { Random } from '../world/random.ts';
import type { Command, Kind } from './collection-model.ts';

export const collectionPrefix = 'collection:';
export const collectionKeys = [`${collectionPrefix}a`, `${collectionPrefix}b`] as const;

/** Draws commands that make collections grow to many pages and shrink to none. */
export class CollectionCommands {
  readonly kind: Kind;
  readonly #random: Random;
  /** The number of distinct members. */
  readonly #names: number;

  constructor(random: Random, kind: Kind) {
    this.kind = kind;
    this.#random = random;
    this.#names = random.pick([12, 40, 80]);
  }

  key(): string {
    return collectionKeys[this.#random.chance(0.75) ? 0 : 1];
  }

  write(): Command {
    const key = this.key();
    const dice = this.#random.next();
    if (dice < 0.48) return this.add(key);
    if (dice < 0.86) return this.#remove(key);
    const other = collectionKeys[key === collectionKeys[0] ? 1 : 0];
    return this.#pick(
      ['DEL', key],
      ['RENAME', key, other],
      ['COPY', key, other, 'REPLACE'],
      ['PEXPIRE', key, String(1 + this.#random.below(600))],
    );
  }

  add(key: string): Command {
    const names = this.#someNames();
    switch (this.kind) {
      case 'hash':
        return ['HSET', key, ...names.flatMap((name) => [name, this.#name()])];
      case 'set':
        return ['SADD', key, ...names];
      case 'list':
        return this.#pick(
          ['LPUSH', key, ...names],
          ['RPUSH', key, ...names],
          ['LINSERT', key, 'BEFORE', this.#name(), this.#name()],
        );
      case 'zset':
        return ['ZADD', key, ...names.flatMap((name) => [this.#number(), name])];
    }
  }

  read(): Command {
    const [key, name] = [this.key(), this.#name()];
    if (this.#random.chance(0.3)) return this.readAll(key);
    switch (this.kind) {
      case 'hash':
        return this.#pick(['HGET', key, name], ['HLEN', key]);
      case 'set':
        return this.#pick(['SISMEMBER', key, name], ['SCARD', key]);
      case 'list':
        return this.#pick(['LINDEX', key, this.#number()], ['LRANGE', key, ...this.#ranks()], ['LLEN', key]);
      case 'zset':
        return this.#pick(
          ['ZSCORE', key, name],
          ['ZRANK', key, name],
          ['ZCOUNT', key, this.#number(), this.#number()],
          ['ZCARD', key],
        );
    }
  }

  readAll(key: string): Command {
    if (this.kind === 'list') return ['LRANGE', key, '0', '-1'];
    if (this.kind === 'zset') return ['ZRANGE', key, '0', '-1', 'WITHSCORES'];
    return [this.kind === 'hash' ? 'HGETALL' : 'SMEMBERS', key];
  }

  #remove(key: string): Command {
    const names = this.#someNames();
    const count = String(names.length);
    switch (this.kind) {
      case 'hash':
        return ['HDEL', key, ...names];
      case 'set':
        return ['SREM', key, ...names];
      case 'list':
        return this.#pick(
          ['LPOP', key, count],
          ['RPOP', key, count],
          ['LREM', key, '0', this.#name()],
          ['LTRIM', key, ...this.#ranks()],
        );
      case 'zset':
        return this.#pick(
          ['ZREM', key, ...names],
          ['ZPOPMIN', key, count],
          ['ZREMRANGEBYRANK', key, ...this.#ranks()],
          ['ZREMRANGEBYSCORE', key, this.#number(), this.#number()],
        );
    }
  }

  #pick(...commands: Command[]): Command {
    return this.#random.pick(commands);
  }

  #someNames(): string[] {
    return Array.from({ length: this.#random.pick([1, 2, 4, this.#names / 2]) }, () => this.#name());
  }

  /** Some are long enough for an overflow page. */
  #name(): string {
    const number = this.#random.below(this.#names);
    return `m${number}`.padEnd(number % 16 === 0 ? 80 : 0, '.');
  }

  #number(): string {
    return String(this.#random.below(this.#names / 2) - 3);
  }

  #ranks(): [string, string] {
    return [String(this.#random.below(this.#names / 4)), String(-1 - this.#random.below(this.#names / 4))];
  }
}
