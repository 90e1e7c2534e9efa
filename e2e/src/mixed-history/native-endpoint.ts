import { Client, type LoadedSession, RequestError } from '@holdfast/client';
import type { Output } from '../../../packages/linearizability/src/index.ts';
import { countedField, type Endpoint, type KeyRequest, timeoutMs, token, Unanswered } from './endpoint.ts';

/** A client of Holdfast that begins at one node, and goes on with the others. */
export class NativeEndpoint implements Endpoint {
  readonly node: string;
  readonly countsIn = 'field';
  readonly #client: Client;

  constructor(node: string, addresses: readonly string[]) {
    this.node = node;
    this.#client = new Client({ nodes: addresses, timeoutMs, token });
  }

  async execute(request: KeyRequest): Promise<Output> {
    try {
      return await this.#send(request);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      if (error.code === 'CONFLICT') return { ok: false };
      throw new Unanswered(error.code === 'OUTCOME_UNKNOWN' ? 'info' : 'fail');
    }
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  async #send(request: KeyRequest): Promise<Output> {
    const { key } = request;
    switch (request.type) {
      case 'store':
      case 'create': {
        const { revision } = await this.#client.store(key, request.value, { ifAbsent: request.type === 'create' });
        return { ok: true, rev: revision };
      }
      case 'read':
        return outputOf(await this.#client.get(key), request.field);
      case 'delete':
        return { ok: true, deleted: await this.#client.delete(key) };
      case 'take': {
        const taken = await this.#client.take(key);
        return taken === undefined ? { ok: true, deleted: 0 } : { ok: true, deleted: 1, value: String(taken.data) };
      }
      case 'increment': {
        const counted = await this.#client.increment(key, countedField, { create: true });
        return { ok: true, value: String(counted?.value), ...(counted && { rev: counted.metadata.revision }) };
      }
    }
  }
}

function outputOf(session: LoadedSession<unknown> | undefined, field: string | undefined): Output {
  if (session === undefined) return { ok: false };
  const { data, metadata } = session;
  const value = field === undefined ? data : (data as Readonly<Record<string, unknown>>)[field];
  return { ok: true, value: String(value), rev: metadata.revision };
}
