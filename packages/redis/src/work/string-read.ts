import type { ClientApi } from '@holdfast/client';
import { type Failure, passingCopy, RequestError, type Session } from '@holdfast/protocol';
import type { Reply } from '../protocol/reply.ts';
import type { ReplyTarget, Subject } from '../subject.ts';
import { textIn } from '../values/text-value.ts';
import { Keyspace } from './keyspace.ts';
import { replyErrorOf } from './problems.ts';
import { isOfNode, timeoutMs } from './reading.ts';

/** `GET`, which is most of what is asked: the stored bytes are the reply, and nothing is worked out. */
export class StringRead implements ReplyTarget {
  readonly #id: string;
  readonly #clients: () => ClientApi;
  readonly #onRead: (reply: Reply) => void;

  constructor(id: string, clients: () => ClientApi, onRead: (reply: Reply) => void) {
    this.#id = id;
    this.#clients = clients;
    this.#onRead = onRead;
  }

  begin(node: Pick<Subject, 'submitQuery'>): void {
    node.submitQuery({ type: 'get', id: this.#id, stale: false }, timeoutMs, this, 0);
  }

  reply(_: number, __: string, answer: object): void {
    this.#onRead(replyOf(answer as Session));
  }

  fail(_: number, failure: Failure): void {
    if (failure.code === 'NOT_FOUND') this.#onRead(null);
    else if (isOfNode(failure))
      this.#askOthers().then(this.#onRead, (error) => this.#onRead(replyErrorOf(error, true)));
    else this.#onRead(replyErrorOf(new RequestError(failure), true));
  }

  async #askOthers(): Promise<Reply> {
    const session = await this.#clients().getRaw(this.#id);
    return session === undefined ? null : replyOf(session);
  }
}

function replyOf(session: Session): Reply {
  const text = textIn(session.data);
  // The node may use its memory for something else later.
  if (text !== undefined) return passingCopy(text);
  // A hash, a set, or what another program has stored.
  try {
    return new Keyspace(new Map([[session.id, session]]), 0).string(session.id) ?? null;
  } catch (error) {
    return replyErrorOf(error, true);
  }
}
