/** A client of the test's own API server, with all rights. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { sleep } from '../../../test-kit/src/waiting.ts';

export const API_PORT = 6443;

/** An object as the server returns it. */
export type Stored<T> = T & { metadata: ObjectMeta & { name: string; namespace: string; uid: string } };

class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** For `catch`: the object or its namespace is gone or has been replaced, which any controller must expect. */
export function unlessGone(error: unknown): undefined {
  if (error instanceof ApiError && [404, 409, 422].includes(error.status)) return undefined;
  if (error instanceof ApiError && error.message.includes('is being terminated')) return undefined;
  throw error;
}

export function pathOf(resource: string, { namespace, name }: { namespace: string; name: string }): string {
  return `/api/v1/namespaces/${namespace}/${resource}/${name}`;
}

export class Api {
  readonly #agent: Agent;
  readonly #token: string;

  constructor(ca: string, token: string) {
    this.#agent = new Agent({ ca, keepAlive: true });
    this.#token = token;
  }

  async send<T>(method: string, path: string, body?: object): Promise<Stored<T>> {
    const response = await this.#open(method, path, body);
    const result = (await json(response)) as Stored<T> & { message?: string };
    const { statusCode = 0 } = response;
    if (statusCode >= 300) throw new ApiError(statusCode, `${method} ${path}: ${result.message}`);
    return result;
  }

  get<T>(path: string): Promise<Stored<T>> {
    return this.send<T>('GET', path);
  }

  async list<T>(path: string): Promise<Stored<T>[]> {
    return (await this.get<{ items: Stored<T>[] }>(path)).items;
  }

  /** Reports every existing object and then every change, for as long as the process runs. */
  async watch<T>(path: string, onChange: (object: Stored<T>, isDeleted: boolean) => void): Promise<never> {
    for (; ; await sleep(100)) {
      const input = await this.#open('GET', `${path}?watch=true&timeoutSeconds=86400`);
      for await (const line of createInterface({ input })) {
        const { type, object } = JSON.parse(line);
        if (type !== 'ERROR') onChange(object, type === 'DELETED');
      }
    }
  }

  async #open(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const payload = Buffer.from(JSON.stringify(body) ?? '');
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      'content-length': payload.length,
    };
    const call = request({ host: '127.0.0.1', port: API_PORT, method, path, headers, agent: this.#agent });
    return (await once(call.end(payload), 'response'))[0];
  }
}
