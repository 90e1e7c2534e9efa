/** A client of the lab's API server, with all rights. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { sleep } from '../../../test-kit/src/waiting.ts';

type Fields = Readonly<Record<string, string>>;

export interface Kubeconfig {
  readonly clusters: readonly [{ readonly cluster: Fields }];
  readonly users: readonly [{ readonly user: Fields }];
}

/** An object as the server returns it. */
export type Stored<T> = T & { metadata: ObjectMeta & { name: string; namespace: string; uid: string } };

class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** For the `catch` of a creation. */
export function unlessExists(error: unknown): void {
  if (!(error instanceof ApiError && error.status === 409)) throw error;
}

/** For the `catch` of a deletion. */
export function unlessGone(error: unknown): void {
  if (!(error instanceof ApiError && [404, 409].includes(error.status))) throw error;
}

export function isReady({ metadata, status }: Stored<Pod>): boolean {
  const condition = status?.conditions?.find(({ type }) => type === 'Ready');
  return metadata.deletionTimestamp === undefined && condition?.status === 'True';
}

export function pathOf(resource: string, { namespace, name }: { namespace: string; name: string }): string {
  return `/api/v1/namespaces/${namespace}/${resource}/${name}`;
}

export class Api {
  readonly #agent: Agent;
  readonly #server: string | undefined;
  readonly #token: string | undefined;

  constructor({ clusters: [{ cluster }], users: [{ user }] }: Kubeconfig) {
    const encoded = [cluster['certificate-authority-data'], user['client-certificate-data'], user['client-key-data']];
    const [ca, cert, key] = encoded.map((text) => text && atob(text));
    this.#agent = new Agent({ ca, cert, key, keepAlive: true });
    this.#server = cluster.server;
    this.#token = user.token;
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
      ...(this.#token !== undefined && { authorization: `Bearer ${this.#token}` }),
      'content-type': 'application/json',
      'content-length': payload.length,
    };
    const call = request(new URL(path, this.#server), { method, headers, agent: this.#agent });
    return (await once(call.end(payload), 'response'))[0];
  }
}
