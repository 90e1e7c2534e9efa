/**
 * CLIENT REPLY. A client matches replies to requests by counting. With one reply too many, a shared connection would
 * hand each caller the previous caller's data.
 */
import { isLoading, LateWrite, OutcomeUnknown, PartlyDone } from '../execution/problems.ts';
import { Push, type Reply } from '../protocol/reply.ts';

const LOWERCASE_BIT = 0x20;
const LETTER_C = 0x63;
const LETTER_R = 0x72;

/** Tracks which requests of a connection get a reply. */
export class ReplyMode {
  /** The current request gets no reply. */
  isSuppressed = false;
  /** If the current request is refused, the connection must close. See `changesReplyCount`. */
  closesIfRefused = false;
  #isOff = false;
  #skipsCurrent = false;
  #skipsNext = false;

  /** Whether the next request gets a reply, as on a new connection. */
  get isOn(): boolean {
    return !this.#isOff && !this.#skipsNext;
  }

  /** Call before each request. As in Redis, an empty or malformed request uses up a SKIP too. */
  onRequest(args: readonly Buffer[]): void {
    this.#skipsCurrent = this.#skipsNext;
    this.#skipsNext = false;
    this.isSuppressed = this.#isOff || this.#skipsCurrent;
    this.closesIfRefused = changesReplyCount(args);
  }

  set(mode: 'on' | 'off' | 'skip'): void {
    if (mode === 'skip') this.#skipsNext = !this.#isOff;
    else this.#isOff = mode === 'off';
    this.isSuppressed = mode !== 'on';
  }

  /** RESET ends OFF and gets its reply, unless it follows SKIP. */
  reset(): void {
    this.#isOff = false;
    this.isSuppressed = this.#skipsCurrent;
  }
}

/**
 * Whether the client may expect no reply to this request, or to later ones because of it. It would take a refusal for
 * the reply to another request. Redis answers REPLCONF ACK and GETACK with nothing.
 */
export function changesReplyCount(args: readonly Buffer[]): boolean {
  // This runs for every request, so most are ruled out without decoding.
  const initial = (args[0]?.[0] ?? 0) | LOWERCASE_BIT;
  if (args.length < 3 || (initial !== LETTER_C && initial !== LETTER_R)) return false;
  const words = args.slice(0, 4).map((arg) => arg.toString('latin1', 0, 9));
  return /^(client reply (on|off|skip)$|replconf (get)?ack )/i.test(words.join(' '));
}

/** The part of a suppressed reply that is still sent: the confirmations of subscriptions, also those within EXEC. */
export function pushesIn(reply: Reply): readonly Reply[] {
  if (reply instanceof Push) return [reply];
  return Array.isArray(reply) ? reply.filter((item) => item instanceof Push) : [];
}

/**
 * Whether the command failed because of the cluster's condition. Redis has no such failures, so its clients take any
 * later reply as proof that a command without a reply was executed.
 */
export function isOutage(reply: Reply): boolean {
  return (
    isLoading(reply) || reply instanceof OutcomeUnknown || reply instanceof LateWrite || reply instanceof PartlyDone
  );
}
