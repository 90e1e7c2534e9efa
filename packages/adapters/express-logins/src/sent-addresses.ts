/**
 * The store checks a login without its request, so an address needs a command of its own. This decides which requests send one, so that
 * most pages cost none, and no session is saved because of an address.
 */
import { idOf, type Login } from './records.ts';

/** The server ignores a new address for a minute after another one, so each is repeated once that has passed. */
const RETRY_MS = 61_000;
/** Three later addresses displace one, which is therefore repeated while it is in use. */
const REPEAT_MS = 600_000;
const ENTRIES_MAX = 50_000;

export class SentAddresses {
  /** When each pair of a record and an address is next sent, in the order in which they were last sent. */
  readonly #dueMs = new Map<string, number>();

  /** Whether this request must send its address, which then counts as sent. */
  claim(login: Login, address: string): boolean {
    const key = `${idOf(login)} ${address}`;
    const [dueMs, nowMs] = [this.#dueMs.get(key), Date.now()];
    if (dueMs !== undefined && nowMs < dueMs) return false;
    // The record was created with the address of the login.
    const isSent = dueMs !== undefined || address !== login.address;
    // After a long pause, the address may be new to the record again.
    const isNew = dueMs === undefined ? isSent : nowMs - dueMs > REPEAT_MS;
    this.#dueMs.delete(key);
    this.#dueMs.set(key, nowMs + (isNew ? RETRY_MS : REPEAT_MS));
    if (this.#dueMs.size > ENTRIES_MAX) this.#dueMs.delete(this.#dueMs.keys().next().value as string);
    return isSent;
  }
}
