import { randomBytes } from 'node:crypto';
import { type StoreEnvironment, storeEnvironmentOption } from '@holdfast/client/store-environment';
import { type Failure, type FailureCode, RequestError, type SessionMetadata } from '@holdfast/protocol';
import type { StoreClient } from '../../../packages/adapters/session-store/src/index.ts';
import { ManualClock } from '../manual-clock.ts';
import { metadata } from '../metadata.ts';

type Fields = Record<string, unknown>;

function errorOf(code: FailureCode, cause?: unknown): RequestError {
  return new RequestError({ code, problem: '', id: '', user: '', addresses: [], requestId: 'earlier' } as Failure, {
    cause,
  });
}

/** A client for a store, on a manual clock. It records each call, and answers from `script`, or else with one fixed session. */
export class ScriptedClient {
  readonly clock = new ManualClock();
  readonly calls: { readonly method: string; readonly args: readonly unknown[]; readonly options: Fields }[] = [];
  /** The results of the next calls. `ok` is the usual result, and any other string the code of an error. */
  readonly script: (FailureCode | 'ok' | object | number | undefined)[] = [];
  data: unknown = { n: 1 };
  metadata: SessionMetadata = {
    ...metadata,
    createdAt: 1_000,
    lastAccessedAt: 2_000,
    ttlMs: 60_000,
    expiresAt: 62_000,
  };
  /** The options that give a store this client and its clock. */
  readonly options: { readonly client: StoreClient };

  constructor() {
    const { clock } = this;
    const session = () => ({ id: 'sess:s', data: this.data, metadata: this.metadata });
    const list = (call: (...args: unknown[]) => Promise<unknown>) =>
      async function* (...args: unknown[]) {
        yield* (await call(...args)) as object[];
      };
    const client = {
      clusterNowMs: () => undefined,
      decodeValue: (data: unknown) => structuredClone(data),
      getRaw: this.#method('getRaw', session),
      meta: this.#method('meta', () => this.metadata),
      store: this.#method('store', () => this.metadata),
      touch: this.#method('touch', () => this.metadata),
      save: this.#method('save', () => ({ metadata: this.metadata, conflicts: 0 })),
      txn: this.#method('txn', () => ({ results: [{ operation: 'store', answer: this.metadata }] })),
      delete: this.#method('delete', () => 1),
      deleteMatching: this.#method('deleteMatching', () => 1),
      count: this.#method('count', () => 1),
      listAll: list(this.#method('listAll', () => [session()])),
      loadAll: list(this.#method('loadAll', () => [session()])),
    };
    const environment: StoreEnvironment = {
      monotonicMs: () => 500 + clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      randomBytes,
      after: (delayMs, run) => clock.after(delayMs, run),
      soon: queueMicrotask,
    };
    this.options = { client: client as unknown as StoreClient, ...{ [storeEnvironmentOption]: environment } };
  }

  /** The methods called so far. `again` marks a retry by request ID. */
  get sent(): string {
    return this.calls.map(({ method, options }) => (options.requestId ? `${method} again` : method)).join(', ');
  }

  /** The options of the last call. */
  get last(): Fields {
    return this.calls.at(-1)?.options ?? {};
  }

  /** An entry for `script` that takes some time. */
  delayed(delayMs: number, result: FailureCode | 'ok' = 'ok'): Promise<string> {
    return new Promise((resolve) => this.clock.after(delayMs, () => resolve(result)));
  }

  #method(method: string, usual: () => unknown) {
    return async (...args: unknown[]): Promise<unknown> => {
      this.calls.push({ method, args: args.slice(0, -1), options: { ...(args.at(-1) as Fields) } });
      const result = await (this.script.length > 0 ? this.script.shift() : 'ok');
      if (result === 'ok') return usual();
      if (typeof result === 'string') throw errorOf(result);
      if (result instanceof Error) throw result;
      return result;
    };
  }
}
