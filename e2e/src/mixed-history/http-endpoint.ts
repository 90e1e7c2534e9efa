import type { Output } from '../../../packages/linearizability/src/index.ts';
import { countedField, type Endpoint, type KeyRequest, timeoutMs, token, Unanswered } from './endpoint.ts';

interface Body {
  readonly data?: unknown;
  readonly value?: number;
  readonly deleted?: number;
  readonly revision?: number;
  readonly metadata?: { readonly revision: number };
  readonly error?: { readonly code: string; readonly message: string };
}

/** A program that asks one node over HTTP. */
export class HttpEndpoint implements Endpoint {
  readonly node: string;
  readonly countsIn = 'field';
  readonly #sessions: string;

  constructor(node: string, origin: string) {
    this.node = node;
    this.#sessions = `${origin}/v1/sessions`;
  }

  async execute(request: KeyRequest): Promise<Output> {
    const { key } = request;
    switch (request.type) {
      case 'store':
      case 'create': {
        const condition = request.type === 'create' ? '?ifAbsent=true' : '';
        const { error, revision } = await this.#send('PUT', `${key}${condition}`, request.value);
        return error === undefined ? { ok: true, ...(revision !== undefined && { rev: revision }) } : { ok: false };
      }
      case 'read': {
        const { data, metadata } = await this.#send('GET', key);
        if (metadata === undefined) return { ok: false };
        const value = request.field === undefined ? data : (data as Readonly<Record<string, unknown>>)[request.field];
        return { ok: true, value: String(value), rev: metadata.revision };
      }
      case 'delete':
        return { ok: true, deleted: (await this.#send('DELETE', key)).deleted ?? Number.NaN };
      case 'take': {
        const { data, metadata } = await this.#send('POST', `${key}/take`);
        return metadata === undefined ? { ok: true, deleted: 0 } : { ok: true, deleted: 1, value: String(data) };
      }
      case 'increment': {
        const { value, metadata } = await this.#send('POST', `${key}/increment`, { field: countedField, create: true });
        return { ok: true, value: String(value), ...(metadata && { rev: metadata.revision }) };
      }
    }
  }

  async close(): Promise<void> {}

  /** Conflicts, and sessions that are not there, are answers. */
  async #send(method: string, path: string, body?: unknown): Promise<Body> {
    let reply: Body;
    try {
      const response = await fetch(`${this.#sessions}/${path}`, {
        method,
        headers: { authorization: `Bearer ${token}` },
        signal: AbortSignal.timeout(timeoutMs),
        ...(body !== undefined && { body: JSON.stringify(body) }),
      });
      reply = (await response.json()) as Body;
    } catch {
      throw new Unanswered('info');
    }
    const { error } = reply;
    if (error === undefined || error.code === 'CONFLICT' || error.code === 'NOT_FOUND') return reply;
    if (['VALIDATION', 'INTERNAL', 'NOT_AUTHORISED'].includes(error.code)) throw new Error(error.message);
    throw new Unanswered(error.code === 'OUTCOME_UNKNOWN' ? 'info' : 'fail');
  }
}
