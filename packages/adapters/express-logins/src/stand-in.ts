import { isIP } from 'node:net';
import type { Send } from './connection.ts';

interface Entry {
  readonly user: string;
  readonly value: string;
  readonly agent: string;
  readonly createdMs: number;
  readonly endsMs: number;
  /** Applies when a pending login comes back. */
  readonly limit: number;
  /** Orders entries that were created within one millisecond. */
  readonly position: number;
  usedMs: number;
  /** The newest first. */
  addresses: readonly string[];
  /** When a check last added one. */
  addressAddedMs: number;
  state: 'pending' | 'machine' | null;
}

/** For each user, of pending and machine records together. */
const UNCOUNTED_MAX = 100;
const ID_LENGTH = 32;
const ADDRESSES_MAX = 3;
const ADDRESS_INTERVAL_MS = 60_000;

/** Runs the commands of `Records` in this process. It admits every login that it has not ended itself. */
export function standIn(): Send {
  const records = new MemoryRecords();
  return async (command, first = '', second = '', ...rest) => {
    switch (command) {
      case 'SESSION.CREATE':
        return records.create(first, second, rest);
      case 'SESSION.CHECK':
        return records.check(first, second, rest[0] !== 'PX', rest[0] === 'ADDRESS' ? rest[1] : undefined);
      case 'EXISTS':
        return Number(!records.hasEnded(first));
      case 'SESSION.RENAME':
        return records.rename(first, second, rest[0] ?? '');
      case 'SESSION.LIST':
        return records
          .of(first, rest[0] ?? '')
          .sort(([, left], [, right]) => left.position - right.position)
          .map(([key, { createdMs, usedMs, value, state, addresses }]) => [
            key,
            createdMs,
            usedMs,
            value,
            null,
            state,
            addresses,
          ]);
      case 'SESSION.DELUSER':
        return records
          .of(first, rest[0] ?? '')
          .filter(([key]) => rest[1] !== 'EXCEPT' || key !== rest[2])
          .map(([key]) => records.end(key)).length;
      case 'SESSION.END':
        return records.end(first);
      default:
        // The transition's marker, which the stand-in does not need.
        return null;
    }
  };
}

const isTransition = (key: string): boolean => key.at(-ID_LENGTH) === 't';
/** The prefix that the key shares with all records of its kind. */
const kindOf = (key: string): string => key.slice(0, 1 - ID_LENGTH);

/** Empty unless this is an IP address. As on the server, it loses its zone, and an IPv4 address its IPv6 prefix. */
function addressesOf(text = ''): string[] {
  return isIP(text) === 0 ? [] : [text.replaceAll(/^::ffff:(?=\d+\.)|%.*/gi, '')];
}

class MemoryRecords {
  /** In the order of their last use. */
  readonly #entries = new Map<string, Entry>();
  readonly #ended = new Set<string>();
  #created = 0;

  of(user: string, prefix: string): [string, Entry][] {
    return [...this.#entries].filter(
      ([key, one]) => one.user === user && key.startsWith(prefix) && !this.hasEnded(key),
    );
  }

  hasEnded(key: string): boolean {
    if ((this.#entries.get(key)?.endsMs ?? Infinity) <= Date.now()) this.end(key);
    return this.#ended.has(key) && !isTransition(key);
  }

  end(key: string): number {
    this.#ended.add(key);
    return Number(this.#entries.delete(key));
  }

  create(key: string, user: string, words: readonly string[]): string {
    const entry = this.#entryOf(user, words);
    if (entry.state !== null) {
      const uncounted = this.of(user, kindOf(key)).filter(([, { state }]) => state !== null);
      this.#evict(uncounted, UNCOUNTED_MAX - 1, ({ agent }) => agent === entry.agent);
    }
    this.#entries.set(key, entry);
    return 'OK';
  }

  check(key: string, user: string, isReturn: boolean, address?: string): number {
    if (isTransition(key)) return 1;
    const entry = this.#entries.get(key) ?? this.#entryOf(user, []);
    if (this.hasEnded(key) || entry.user !== user) return 0;
    this.#entries.delete(key);
    if (isReturn && entry.state === 'pending') {
      const counted = this.of(user, kindOf(key)).filter(
        ([, { state, position }]) => state === null || (state === 'pending' && position < entry.position),
      );
      this.#evict(counted, entry.limit - 1, ({ state }) => state === 'pending');
      entry.state = null;
    }
    entry.usedMs = Date.now();
    const added = addressesOf(address).filter((one) => !entry.addresses.includes(one));
    if (added.length > 0 && entry.usedMs - entry.addressAddedMs >= ADDRESS_INTERVAL_MS) {
      entry.addresses = [...added, ...entry.addresses].slice(0, ADDRESSES_MAX);
      entry.addressAddedMs = entry.usedMs;
    }
    this.#entries.set(key, entry);
    return 1;
  }

  rename(key: string, newKey: string, user: string): number {
    if (this.check(key, user, false) === 0) return 0;
    this.#entries.set(newKey, this.#entries.get(key) ?? this.#entryOf(user, []));
    this.end(key);
    return 1;
  }

  /** Ends all but `kept` of the candidates: those that go first, and then the least recently used. */
  #evict(candidates: readonly [string, Entry][], kept: number, goesFirst: (entry: Entry) => boolean): void {
    const ordered = candidates.toSorted(([, left], [, right]) => Number(goesFirst(right)) - Number(goesFirst(left)));
    for (const [key] of ordered.slice(0, Math.max(candidates.length - kept, 0))) this.end(key);
  }

  /** @param words the value of a `SESSION.CREATE`, its pairs of an option and an argument, and perhaps a state */
  #entryOf(user: string, [value = '{}', ...words]: readonly string[]): Entry {
    const option = (name: string): string | undefined => words.find((_, at) => at % 2 === 1 && words[at - 1] === name);
    const state = words.length % 2 === 0 ? null : words.at(-1) === 'PENDING' ? 'pending' : 'machine';
    const nowMs = Date.now();
    this.#created += 1;
    return {
      user,
      value,
      agent: option('AGENT') ?? '',
      createdMs: nowMs,
      endsMs: nowMs + Number(option('LIFETIME') ?? Infinity),
      limit: Number(option('LIMIT') ?? Infinity),
      position: this.#created,
      usedMs: nowMs,
      addresses: addressesOf(option('ADDRESS')),
      addressAddedMs: 0,
      state,
    };
  }
}
