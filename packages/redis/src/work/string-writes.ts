import { randomBytes } from 'node:crypto';
import { PassingMap } from '@holdfast/base';
import {
  type ClientCommand,
  clientIdBytes,
  type Failure,
  limits,
  RequestError,
  type RequestIdentity,
  storeCommand,
} from '@holdfast/protocol';
import { ok, type Reply } from '../protocol/reply.ts';
import type { ReplyTarget, Subject } from '../subject.ts';
import { encodeText } from '../values/text-value.ts';
import { replyErrorOf } from './problems.ts';
import { timeoutMs } from './reading.ts';

/** A string that takes the place of whatever its key holds. */
export interface PlainSet {
  readonly value: Uint8Array;
  readonly ttlMs: number | undefined;
}

/** Undefined: nothing was written, and a client must do it, which waits for a node and knows every refusal. */
type OnWritten = (reply: Reply | undefined) => void;

interface OpenWrite {
  readonly identity: RequestIdentity;
  readonly command: ClientCommand;
  readonly onWritten: OnWritten;
  /** Once the cluster had no room for it: until when it is handed over again. */
  againUntilMs: number | undefined;
}

const againAfterMs = 50;

/**
 * `SET` without a condition, which is most of what is written, handed to the node without a client between. The node
 * proposes it again by itself after an election; the numbers given here let the cluster apply it once.
 */
export class StringWrites implements ReplyTarget {
  readonly #node: Pick<Subject, 'timeMs' | 'submitWrite'>;
  /** By sequence, which goes on under every new id. */
  readonly #open = new PassingMap<number, OpenWrite>();
  #writer: { readonly clientId: Uint8Array; readonly bornMs: number } | undefined;
  #next = 1;
  #lowest = 1;
  #isSubmitting = false;

  constructor(node: Pick<Subject, 'timeMs' | 'submitWrite'>) {
    this.#node = node;
  }

  write(id: string, { value, ttlMs }: PlainSet, onWritten: OnWritten): void {
    if (this.#next - this.#lowest >= limits.clientWindow || value.length > limits.valueBytesMax) {
      onWritten(undefined);
      return;
    }
    this.#writer ??= { clientId: randomBytes(clientIdBytes), bornMs: this.#node.timeMs };
    const { clientId, bornMs } = this.#writer;
    const sequence = this.#next++;
    const command = storeCommand(id, encodeText(value), ttlMs === undefined ? {} : { ttlMs });
    const identity = { clientId, bornMs, sequence, lowestUnanswered: this.#lowest };
    this.#open.set(sequence, { identity, command, onWritten, againUntilMs: undefined });
    this.#isSubmitting = true;
    this.#node.submitWrite(identity, command, timeoutMs, this, sequence);
    this.#isSubmitting = false;
  }

  reply(sequence: number): void {
    this.#settle(sequence, ok);
  }

  fail(sequence: number, failure: Failure): void {
    // Idle for too long, or born by a clock that was wrong.
    const isUnknownWriter = failure.code === 'CLIENT_EXPIRED' || failure.code === 'VALIDATION';
    if (isUnknownWriter) this.#writer = undefined;
    if (this.#isSubmitting || isUnknownWriter) {
      this.#settle(sequence, undefined);
      return;
    }
    const write = this.#open.get(sequence);
    if (write === undefined || (failure.code === 'OVERLOADED' && this.#tryLater(write))) return;
    // What was proposed may stand in the log twice, and find room the second time.
    const isCertain = failure.code === 'NO_QUORUM' && write.againUntilMs === undefined;
    const told: Failure = isCertain ? failure : { code: 'OUTCOME_UNKNOWN', requestId: '' };
    this.#settle(sequence, replyErrorOf(new RequestError(told), false));
  }

  /** Under the same number, so that it is applied once. False when its time is over. */
  #tryLater(write: OpenWrite): boolean {
    const { identity, command } = write;
    write.againUntilMs ??= performance.now() + timeoutMs;
    const leftMs = write.againUntilMs - performance.now() - againAfterMs;
    if (leftMs <= 0) return false;
    setTimeout(() => this.#node.submitWrite(identity, command, leftMs, this, identity.sequence), againAfterMs);
    return true;
  }

  #settle(sequence: number, reply: Reply | undefined): void {
    const write = this.#open.get(sequence);
    this.#open.delete(sequence);
    while (this.#lowest < this.#next && !this.#open.has(this.#lowest)) this.#lowest += 1;
    write?.onWritten(reply);
  }
}
