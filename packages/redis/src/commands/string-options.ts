/** The options of SET and the commands that share them. */
import type { Keyspace } from '../execution/keyspace.ts';
import { ReplyError } from '../protocol/reply.ts';
import type { Call } from './call.ts';
import { positiveTimeIn, SYNTAX_ERROR, type TimeUnit, units } from './expiry-options.ts';
import { reportUnsupported, UNSUPPORTED_DIGESTS } from './unsupported.ts';

/** The options that a command accepts. The options of one group exclude each other. */
export type OptionGroups = readonly (readonly string[])[];

export const expiryWords: readonly string[] = Object.keys(units);
/** Options that are followed by a value or digest to compare with. */
export const comparisonWords: readonly string[] = ['IFEQ', 'IFNE', 'IFDEQ', 'IFDNE'];

export class StringOptions {
  /** The expiry, on the clock that timestamps Raft entries. Null: none given. Undefined: unchanged (`KEEPTTL`). */
  readonly expiresAt: number | null | undefined;
  readonly #words = new Set<string>();
  #operand: Buffer | undefined;

  /** Parses the arguments from the position `from` on. @throws {ReplyError} */
  constructor(keyspace: Keyspace, call: Call, from: number, groups: OptionGroups) {
    let expiry: { readonly unit: TimeUnit; readonly at: number } | undefined;
    for (let at = from; at < call.args.length; at += 1) {
      const word = call.word(at);
      const group = groups.find((each) => each.includes(word));
      if (group === undefined || group.some((other) => other !== word && this.has(other)))
        throw new ReplyError(SYNTAX_ERROR);
      this.#words.add(word);
      const unit = (units as Readonly<Record<string, TimeUnit>>)[word];
      if (unit === undefined && !comparisonWords.includes(word)) continue;
      at += 1;
      if (at >= call.args.length) throw new ReplyError(SYNTAX_ERROR);
      if (unit !== undefined) expiry = { unit, at };
      else if (this.#operand === undefined) this.#operand = call.bytes(at);
      else throw new ReplyError(SYNTAX_ERROR);
    }
    if (this.has('IFDEQ') || this.has('IFDNE')) {
      reportUnsupported(call.requester, `${call.command.name}|${this.has('IFDEQ') ? 'ifdeq' : 'ifdne'}`);
      throw new ReplyError(`${SYNTAX_ERROR} ${UNSUPPORTED_DIGESTS}`);
    }
    if (expiry !== undefined) this.expiresAt = positiveTimeIn(call, expiry.at, expiry.unit, keyspace.view);
    else this.expiresAt = this.has('KEEPTTL') ? undefined : null;
  }

  has(word: string): boolean {
    return this.#words.has(word);
  }

  /**
   * Whether the key meets the NX, XX, IFEQ or IFNE option. True if none was given.
   * @throws {ReplyError} WRONGTYPE if IFEQ or IFNE is used on a key that is not a string
   */
  allows(keyspace: Keyspace, key: string): boolean {
    if (this.#operand !== undefined) return (keyspace.string(key)?.equals(this.#operand) ?? false) === this.has('IFEQ');
    return this.has('NX') ? !keyspace.has(key) : !this.has('XX') || keyspace.has(key);
  }
}
