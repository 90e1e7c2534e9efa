import { type Failure, passingCopy, RequestError, type Session } from '@holdfast/protocol';
import type { Reply } from '../protocol/reply.ts';
import type { ReplyTarget, Subject } from '../subject.ts';
import { textIn } from '../values/text-value.ts';
import { replyErrorOf } from './problems.ts';
import { timeoutMs } from './reading.ts';

/** Undefined: the key holds something else, or this node cannot tell now. */
type OnRead = (reply: Reply | undefined) => void;

/** `GET`, which is most of what is asked: the stored bytes are the reply, and nothing is worked out. */
export function readString(node: Pick<Subject, 'submitQuery'>, id: string, onRead: OnRead): void {
  node.submitQuery({ type: 'get', id, stale: false }, timeoutMs, new StringRead(onRead), 0);
}

class StringRead implements ReplyTarget {
  readonly #onRead: OnRead;

  constructor(onRead: OnRead) {
    this.#onRead = onRead;
  }

  reply(_: number, __: string, answer: object): void {
    const text = textIn((answer as Session).data);
    // A copy: the node may use its memory for something else before the reply leaves.
    this.#onRead(text && passingCopy(text));
  }

  fail(_: number, failure: Failure): void {
    // It has waited for a majority already.
    if (failure.code === 'NO_QUORUM') this.#onRead(replyErrorOf(new RequestError(failure), true));
    else this.#onRead(failure.code === 'NOT_FOUND' ? null : undefined);
  }
}
