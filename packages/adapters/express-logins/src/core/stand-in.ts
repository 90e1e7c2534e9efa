import type { Send } from './connection.ts';
import type { Row } from './devices.ts';
import { loginEnded } from './errors.ts';

interface Entry {
  readonly user: string;
  readonly label: string;
  readonly agent: string;
  readonly address: string;
  readonly createdMs: number;
  readonly endsMs: number;
  /** Applies when a pending login comes back. */
  readonly limit: number;
  /** Orders entries that were created within one millisecond. */
  readonly position: number;
  usedMs: number;
  state: string;
}

/** The options of one command, each with the arguments of all its occurrences. */
type Options = Readonly<Record<string, readonly string[]>>;

const ID_LENGTH = 32;
const argumentCounts: Readonly<Record<string, number>> = { CALLER: 2, RENAME: 2, PENDING: 0, MACHINE: 0, KEEPTTL: 0 };
const kinds = { d: 'device', i: 'impersonation', k: 'token', t: 'transition' } as const;
const kindOf = (key: string) => kinds[key.at(-ID_LENGTH) as keyof typeof kinds];

/**
 * Runs the commands of `Records` in this process, for one prefix. It folds no rows, and keeps only a login's first address.
 * @param admitsUnknown a login exists unless it has ended here, so that a restart logs no session out. A token must always be known.
 */
export function standIn(admitsUnknown: boolean): Send {
  const records = new MemoryRecords(admitsUnknown);
  return async (command, first = '', ...rest) => {
    if (command === 'SESSION.ABANDON') return records.abandon([first, ...rest].filter((_, at) => at % 2 === 0));
    const [second = '', value = ''] = rest;
    const options = optionsOf(rest.slice(command === 'SESSION.CREATE' ? 2 : /CHECK|ENDDEVICE/.test(command) ? 1 : 0));
    const { CALLER: callers = [], RENAME: [key = '', newKey = ''] = [] } = options;
    if (command === 'SESSION.DEVICES') return records.rows(first, callers);
    if (callers.some((caller, at) => at % 2 === 0 && !records.has(caller, callers[at + 1]))) throw loginEnded();
    if (command === 'SESSION.CREATE') return records.create(first, second, value, options);
    if (command === 'SESSION.CHECK') return Number(records.check(first, second, options.PX === undefined));
    if (command === 'EXISTS') return Number(records.has(first));
    if (command === 'SESSION.END') return records.leave(first);
    if (command === 'SESSION.ENDDEVICE')
      return records.end(records.keysOf(first).filter((one) => one.slice(-ID_LENGTH) === second));
    if (command === 'SESSION.ENDOTHERS') records.rename(key, newKey, first);
    // The stand-in needs neither the transition's marker nor tracking.
    else if (command !== 'SESSION.DELUSER') return null;
    return records.end(records.keysOf(first).filter((one) => one !== newKey && !callers.includes(one)));
  };
}

function optionsOf(words: string[]): Options {
  const options: Record<string, string[]> = {};
  for (let name = words.shift(); name !== undefined; name = words.shift())
    options[name] = [...(options[name] ?? []), ...words.splice(0, argumentCounts[name] ?? 1)];
  return options;
}

class MemoryRecords {
  /** In the order of their last use. */
  readonly #entries = new Map<string, Entry>();
  readonly #ended = new Set<string>();
  /** The keys that their own browsers have ended or renamed. */
  readonly #left = new Set<string>();
  readonly #admitsUnknown: boolean;
  #created = 0;

  constructor(admitsUnknown: boolean) {
    this.#admitsUnknown = admitsUnknown;
  }

  has(key: string, user?: string): boolean {
    const entry = this.#entries.get(key);
    if (entry !== undefined) return entry.endsMs > Date.now() && entry.user === (user ?? entry.user);
    return kindOf(key) === 'transition' || (this.#admitsUnknown && kindOf(key) !== 'token' && !this.#ended.has(key));
  }

  keysOf(user: string): string[] {
    return [...this.#entries.keys()].filter((key) => this.has(key, user));
  }

  rows(user: string, callers: readonly string[]): Row[] {
    const entries = [...this.#entries].filter(([key]) => this.has(key, user) && kindOf(key) !== 'transition');
    return entries
      .sort(([, left], [, right]) => left.position - right.position)
      .map(([key, { state, createdMs, usedMs, label, agent, address }]) => {
        const [id, isCurrent, addresses] = [
          key.slice(-ID_LENGTH),
          Number(callers.includes(key)),
          address ? [address] : [],
        ];
        return [id, kindOf(key), state, isCurrent, 1, createdMs, usedMs, label, agent, address, addresses];
      });
  }

  end(keys: readonly string[]): number {
    for (const key of keys) this.#ended.add(key);
    return keys.filter((key) => this.#entries.delete(key)).length;
  }

  leave(key: string): number {
    if (this.has(key) || kindOf(key) === 'impersonation') this.#left.add(key);
    return this.end([key]);
  }

  abandon(keys: readonly string[]): number {
    return this.end(keys.slice(keys.findLastIndex((key) => this.#left.has(key)) + 1));
  }

  create(key: string, user: string, value = '{}', { DEVICE, LIFETIME, LIMIT, PENDING, MACHINE }: Options = {}): Entry {
    const [{ agent = '', address = '' }, nowMs] = [JSON.parse(value), Date.now()];
    this.#created += 1;
    const entry = {
      ...{ user, label: DEVICE?.[0] ?? '', agent, address, createdMs: nowMs, usedMs: nowMs, position: this.#created },
      endsMs: nowMs + Number(LIFETIME?.[0] ?? Infinity),
      limit: Number(LIMIT?.[0] ?? Infinity),
      state: PENDING ? 'pending' : MACHINE ? 'machine' : '',
    };
    this.#entries.set(key, entry);
    return entry;
  }

  check(key: string, user: string, isReturn: boolean): boolean {
    if (!this.has(key, user) || kindOf(key) === 'transition') return this.has(key, user);
    const entry = this.#entries.get(key) ?? this.create(key, user);
    if (isReturn && entry.state === 'pending') {
      const devices = this.keysOf(user).filter((one) => kindOf(one) === 'device' && !this.#entries.get(one)?.state);
      this.end(devices.slice(0, Math.max(devices.length + 1 - entry.limit, 0)));
      entry.state = '';
    }
    entry.usedMs = Date.now();
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return true;
  }

  rename(key: string, newKey: string, user: string): void {
    this.#entries.set(newKey, this.#entries.get(key) ?? this.create(key, user));
    this.leave(key);
  }
}
