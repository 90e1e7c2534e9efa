import { setTimeout as sleep } from 'node:timers/promises';
import { Client, type RequestOptions } from '@holdfast/client';
import { type Answers, type Operation, type Request, RequestError } from '@holdfast/protocol';
import { metadata } from '../metadata.ts';

/** A client with ten sessions, whose lists have one on each page and take 20 ms a page. Counting times out. */
export class SlowClient extends Client {
  readonly ids: Set<string>;
  /** Lists time out at this page. */
  failingPage: number | undefined;
  readonly #prefix: string;

  constructor(prefix: string) {
    super({ nodes: ['127.0.0.1:1'] });
    this.#prefix = prefix;
    this.ids = new Set(Array.from({ length: 10 }, (_, page) => prefix + page));
  }

  override async execute<O extends Operation>(
    request: Extract<Request, { type: O }>,
    { signal, timeoutMs = 0 }: RequestOptions = {},
  ): Promise<Answers[O]> {
    signal?.throwIfAborted();
    const result = await this.#respond(request);
    if (result === undefined) throw new RequestError({ code: 'TIMEOUT', timeoutMs });
    return result as Answers[O];
  }

  async #respond(request: Request): Promise<object | undefined> {
    if (request.type === 'delete-unchanged')
      return { deleted: request.sessions.filter(({ id }) => this.ids.delete(id)).length, left: 0 };
    if (request.type === 'revoke-sessions') return { deleted: 0, left: 1 };
    if (request.type === 'watch') return { events: [], next: { revision: 1, order: 0 } };
    if (request.type !== 'list') return undefined;
    await sleep(20);
    const page = Number(request.cursor);
    if (page === this.failingPage) return undefined;
    const item = { id: this.#prefix + page, data: this.encodeValue({ page }), metadata };
    return { items: this.ids.has(item.id) ? [item] : [], cursor: page < 9 ? String(page + 1) : null };
  }
}
