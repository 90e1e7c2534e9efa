import { isDeepStrictEqual } from 'node:util';
import type { CheckKind, Login, Records } from './core/records.ts';
import type { LoginsOptions } from './options.ts';
import { SentAddresses } from './sent-addresses.ts';
import { type Data, fieldOf, logRefusal, type State, stateOf, userFieldsOf, userOf } from './session-state.ts';

/** What a guard must know about a request that is passing its middleware. */
export interface RunningRequest {
  /** Whether it has saved a login under this session ID, and has not recorded it yet. */
  isLoggingIn(id: string): boolean;
  /** Whether it has this login without the session of this ID, which it has destroyed or replaced, or has outlived by "remember me". */
  holdsElsewhere(login: Login, id: string): boolean;
}

/** One result of `expressLogins`, as the sessions' store sees it. */
export class Guard {
  readonly records: Records;
  readonly options: LoginsOptions;
  readonly field: string;
  readonly running = new Set<RunningRequest>();
  /** The states that were checked while their sessions were loaded, so that a page costs no second check. */
  readonly checked = new WeakMap<object, State>();
  readonly sentAddresses = new SentAddresses();

  constructor(records: Records, options: LoginsOptions) {
    this.records = records;
    this.options = options;
    this.field = fieldOf(options);
  }

  /** Whether a stored session may be used. */
  async admits(id: string, data: Data, kind: CheckKind): Promise<boolean> {
    const stored = data[this.field];
    const user = userOf(data, this.options);
    if (user === undefined) return true;
    const state = stateOf(stored, user);
    const ended = await this.records.firstEnded(state.chain, kind);
    if (ended === undefined) {
      if (kind !== 'look') this.checked.set(data, state);
      return true;
    }
    // Passport saves a login before it is recorded, and the same request may reload it.
    if (kind === 'look' && state !== stored && [...this.running].some((one) => one.isLoggingIn(id))) return true;
    logRefusal(ended, this.options);
    if (kind !== 'look') await this.records.abandon(state.chain);
    return false;
  }

  /**
   * Applications can share a store, and keep their users in the same field. Each then finds the others' logins, which are none from before
   * the package. Its middleware still refuses them.
   */
  hasRecordedInsteadOf(other: Guard, data: Data): boolean {
    const user = this.#stored(data)?.chain.at(-1)?.user;
    if (user === undefined || other.#stored(data) !== undefined || userOf(data, other.options) !== user) return false;
    return isDeepStrictEqual(userFieldsOf(data, this.options), userFieldsOf(data, other.options));
  }

  /** Ends the logins of a destroyed session, except those that a running request has taken over, and will settle. */
  async endLogins(id: string, data: Data): Promise<void> {
    const running = [...this.running];
    const ended = this.#stored(data)?.chain.filter((login) => !running.some((one) => one.holdsElsewhere(login, id)));
    await Promise.all(ended?.map((login) => this.records.delete(login, 'application')) ?? []);
  }

  /** Restarts the TTLs of a saved session's records. */
  async extendLogins(data: Data): Promise<void> {
    const state = this.#stored(data);
    if (state !== undefined) await this.records.extend(state.chain, state.ttlMs);
  }

  #stored(data: Data): State | undefined {
    return data[this.field] as State | undefined;
  }
}
