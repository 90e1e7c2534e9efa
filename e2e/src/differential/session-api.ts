/** The same session operations over the native protocol and over HTTP. Both retry until they know the outcome. */
import { randomBytes } from 'node:crypto';
import type { Client } from '@holdfast/client';
import type { Random } from '../../../packages/simulation/src/world/random.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';

export const TIMEOUT_MS = 120_000;

interface Changes {
  readonly set: Readonly<Record<string, string>>;
  readonly unset: readonly string[];
}

/** Each resolves to undefined if the session does not exist. */
export interface SessionApi {
  get(id: string): Promise<{ readonly data: unknown; readonly metadata: { readonly revision: number } } | undefined>;
  take(id: string): Promise<{ readonly data: unknown } | undefined>;
  store(id: string, data: unknown): Promise<unknown>;
  patch(id: string, changes: Changes): Promise<unknown>;
  /** Replaces all data, whatever has changed since that revision. */
  save(id: string, baseRevision: number, set: Record<string, unknown>): Promise<unknown>;
  increment(id: string, field: string): Promise<{ readonly value: number } | undefined>;
  regenerate(id: string, newId: string): Promise<unknown>;
  delete(ids: readonly string[]): Promise<unknown>;
  /** Increments a field several times in one transaction. */
  incrementTimes(id: string, field: string, times: number): Promise<unknown>;
}

function increments(id: string, field: string, times: number) {
  return Array.from({ length: times }, () => ({ type: 'increment', id, field }) as const);
}

export function nativeApi(client: Client): SessionApi {
  return {
    get: (id) => client.get(id),
    take: (id) => client.take(id),
    store: (id, data) => client.store(id, data),
    patch: (id, changes) => client.patch(id, changes),
    save: (id, baseRevision, set) => client.save(id, baseRevision, { set }, { conflict: 'last-write' }),
    increment: (id, field) => client.increment(id, field),
    regenerate: (id, newId) => client.regenerate(id, newId),
    delete: (ids) => client.delete(ids),
    incrementTimes: (id, field, times) => client.txn({ thenDo: increments(id, field, times) }),
  };
}

export function httpApi(origins: readonly string[], random: Random): SessionApi {
  const caller = `${randomBytes(16).toString('hex')}:${Date.now()}`;
  let sequence = 0;
  async function send<T>(method: string, path: string, body?: unknown): Promise<T | undefined> {
    const query = method === 'GET' ? '' : `?requestId=${caller}:${++sequence}`;
    const request = { method, ...(body !== undefined && { body: JSON.stringify(body) }) };
    for (const untilMs = performance.now() + TIMEOUT_MS; performance.now() < untilMs; await sleep(50)) {
      const reply = await fetchJson(new URL(`/v1/${path}${query}`, random.pick(origins)), request);
      if (reply === undefined || reply.error?.retryable === true) continue;
      if (reply.error === undefined) return reply as T;
      if (reply.error.code === 'NOT_FOUND') return undefined;
      throw new Error(`${method} ${path.slice(-40)}: ${reply.error.code}: ${reply.error.message.slice(0, 300)}`);
    }
    throw new Error(`${method} ${path.slice(-40)} did not succeed within ${TIMEOUT_MS} ms`);
  }
  const at = (id: string): string => `sessions/${encodeURIComponent(id)}`;
  return {
    get: (id) => send('GET', at(id)),
    take: (id) => send('POST', `${at(id)}/take`),
    store: (id, data) => send('PUT', at(id), data),
    patch: (id, changes) => send('PATCH', at(id), changes),
    save: (id, baseRevision, set) => send('POST', `${at(id)}/save`, { baseRevision, conflict: 'last-write', set }),
    increment: (id, field) => send('POST', `${at(id)}/increment`, { field }),
    regenerate: (id, newId) => send('POST', `${at(id)}/regenerate`, { newId }),
    delete: (ids) => send('POST', 'delete', { ids }),
    // biome-ignore lint/suspicious/noThenProperty: the API's name for the branch
    incrementTimes: (id, field, times) => send('POST', 'txn', { then: increments(id, field, times) }),
  };
}

interface ApiResponse {
  readonly error?: { readonly code: string; readonly message: string; readonly retryable: boolean };
}

/** Undefined if the node is down. */
async function fetchJson(url: URL, request: RequestInit): Promise<ApiResponse | undefined> {
  try {
    return (await (await fetch(url, request)).json()) as ApiResponse;
  } catch {
    return undefined;
  }
}
