import type { SessionMetadata } from '@holdfast/protocol';
import type { StoreClient } from '../../../packages/adapters/session-store/src/index.ts';

/** Wraps a client to imitate a local clock that is `aheadMs` ahead of the cluster's. */
export function clientOfSlowCluster(client: StoreClient, aheadMs: number): StoreClient {
  return new Proxy(client, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]): unknown => {
        const result: unknown = value.apply(target, args);
        if (name === 'clusterNowMs') return Number(result) - aheadMs;
        if (name === 'loadAll') return listSetBack(result as AsyncIterable<unknown>, aheadMs);
        return result instanceof Promise ? result.then((told: unknown) => setBack(told, aheadMs)) : result;
      };
    },
  });
}

async function* listSetBack(items: AsyncIterable<unknown>, aheadMs: number): AsyncGenerator<unknown> {
  for await (const item of items) yield setBack(item, aheadMs);
}

function setBack(result: unknown, aheadMs: number): unknown {
  if (typeof result !== 'object' || result === null) return result;
  if ('metadata' in result) return { ...result, metadata: setBack(result.metadata, aheadMs) };
  if (!('lastAccessedAt' in result)) return result;
  const metadata = result as SessionMetadata;
  const { createdAt, lastAccessedAt, expiresAt } = metadata;
  return {
    ...metadata,
    createdAt: createdAt - aheadMs,
    lastAccessedAt: lastAccessedAt - aheadMs,
    expiresAt: expiresAt === null ? null : expiresAt - aheadMs,
  };
}
