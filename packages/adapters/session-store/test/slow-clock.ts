import type { SessionMetadata } from '@holdfast/protocol';
import type { StoreClient } from '../src/index.ts';

/** Wraps a client to imitate a local clock that is `aheadMs` ahead of the cluster's. */
export function clientOfSlowCluster(client: StoreClient, aheadMs: number): StoreClient {
  return new Proxy(client, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]): unknown => {
        const answer: unknown = value.apply(target, args);
        if (name === 'clusterNowMs') return Number(answer) - aheadMs;
        if (name === 'loadAll') return listSetBack(answer as AsyncIterable<unknown>, aheadMs);
        return answer instanceof Promise ? answer.then((told: unknown) => setBack(told, aheadMs)) : answer;
      };
    },
  });
}

async function* listSetBack(items: AsyncIterable<unknown>, aheadMs: number): AsyncGenerator<unknown> {
  for await (const item of items) yield setBack(item, aheadMs);
}

function setBack(answer: unknown, aheadMs: number): unknown {
  if (typeof answer !== 'object' || answer === null) return answer;
  if ('metadata' in answer) return { ...answer, metadata: setBack(answer.metadata, aheadMs) };
  if (!('lastAccessedAt' in answer)) return answer;
  const metadata = answer as SessionMetadata;
  const { createdAt, lastAccessedAt, expiresAt } = metadata;
  return {
    ...metadata,
    createdAt: createdAt - aheadMs,
    lastAccessedAt: lastAccessedAt - aheadMs,
    expiresAt: expiresAt === null ? null : expiresAt - aheadMs,
  };
}
