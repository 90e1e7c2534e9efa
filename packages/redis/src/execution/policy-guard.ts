/**
 * Predicts what the state machine's policies do to Redis commands, so that later commands of the same run see the result.
 *
 * The rule is applied after each command, as the state machine applies it after each of its own. A command such as
 * RENAME or SUNIONSTORE may thus delete its destination and store it again, and no command needs to know about policies.
 */
import { IdMap, type PolicyView, staysDeleted } from '@holdfast/protocol';
import { PagedValue } from '../values/paged-value.ts';
import { Refusal } from './interruptions.ts';
import type { Key } from './key.ts';

const REFUSAL_HINT =
  'use a new session ID or, if the key is not a session, set a narrower policy and then remove this one';

export interface EndedCall {
  readonly command: { readonly name: string };
  readonly args: readonly Buffer[];
  readonly keys: readonly string[];
  word(at: number): string;
}

export class PolicyGuard {
  readonly #policies: PolicyView;
  /** The keys under a policy that the running command has changed. */
  #changed: (readonly [id: string, key: Key])[] = [];
  /** The keys that the running transaction or script has read or watched. Creating one depends on its absence. */
  #tested: IdMap<true> | undefined;

  constructor(policies: PolicyView) {
    this.#policies = policies;
  }

  covers(id: string): boolean {
    return this.#policies.policyOf(id) !== undefined;
  }

  beginUnit(): void {
    this.#tested = undefined;
  }

  noteTested(id: string): void {
    if (!this.covers(id)) return;
    this.#tested ??= new IdMap();
    this.#tested.set(id, true);
  }

  /** Call it before a command stores or deletes a key that a policy covers. */
  noteChange(id: string, key: Key, isPresent: boolean): void {
    if (key.wasPresent !== undefined) return;
    key.wasPresent = isPresent;
    this.#changed.push([id, key]);
  }

  /**
   * @param drop discards a key that the command has created
   * @throws {Refusal} if the creation was conditional, or the key may be a queue
   */
  endCommand(call: EndedCall, drop: (key: Key) => void): void {
    if (this.#changed.length === 0) return;
    for (const [id, key] of this.#changed) {
      const { wasPresent } = key;
      key.wasPresent = undefined;
      if (wasPresent) key.isDeleted = key.isPresent === false;
      else if (key.isPresent === true && (key.isDeleted || this.#policies.staysDeleted(id))) {
        if (isConditional(call) || mayBeQueue(key) || this.#tested?.has(id)) throw this.#refusal(id);
        drop(key);
      }
    }
    this.#changed = [];
  }

  #refusal(id: string): Refusal {
    const { problem } = staysDeleted(this.#policies.policyOf(id) ?? { pattern: '', db: 0 });
    return new Refusal(`ERR ${problem}, and nothing was written: ${REFUSAL_HINT}`);
  }
}

/** Sessions are strings or hashes. A queue is deleted whenever it is empty, and a dropped write would lose its next job. */
function mayBeQueue({ value }: Key): boolean {
  return value instanceof PagedValue && ['list', 'zset', 'stream'].includes(value.collection.kind);
}

/** Whether a command that has created a key did so only because it was missing, or tells its caller that it was. */
function isConditional(call: EndedCall): boolean {
  const hasOption = (from: number, ...words: string[]): boolean =>
    call.args.some((arg, at) => at >= from && arg.length <= 'REPLACE'.length && words.includes(call.word(at)));
  switch (call.command.name) {
    case 'set':
      return hasOption(3, 'NX', 'GET', 'IFNE');
    case 'msetex':
      return hasOption(2 + 2 * call.keys.length, 'NX');
    case 'copy':
      return !hasOption(3, 'REPLACE');
    case 'restore':
      return !hasOption(4, 'REPLACE');
    default:
      return ['setnx', 'msetnx', 'hsetnx', 'renamenx', 'getset', 'move'].includes(call.command.name);
  }
}
