/**
 * The store checks a login without its request, so an address needs a command of its own. This decides which requests send one, so that
 * most pages cost none, and no session is saved because of an address.
 */
import { idOf, type Login } from './core/records.ts';

/** No reply tells whether an address was recorded: the write can fail, and the server takes only one a minute. */
const REPEAT_MS = 61_000;
/** The record was created with the login's address, which it loses only to three later ones. */
const LOGIN_REPEAT_MS = 600_000;
const ENTRIES_MAX = 50_000;

export class SentAddresses {
  /** When each pair of a record and an address is next sent, in the order in which they were last sent. */
  readonly #dueMs = new Map<string, number>();

  /** Whether this request must send its address, which then counts as sent. */
  claim(login: Login, address: string): boolean {
    const key = `${idOf(login)} ${address}`;
    const [dueMs, nowMs] = [this.#dueMs.get(key), Date.now()];
    if (dueMs !== undefined && nowMs < dueMs) return false;
    const isOfLogin = address === login.address;
    this.#dueMs.delete(key);
    this.#dueMs.set(key, nowMs + (isOfLogin ? LOGIN_REPEAT_MS : REPEAT_MS));
    if (this.#dueMs.size > ENTRIES_MAX) this.#dueMs.delete(this.#dueMs.keys().next().value as string);
    return !isOfLogin || dueMs !== undefined;
  }
}
