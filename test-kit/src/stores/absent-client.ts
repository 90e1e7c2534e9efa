import { setTimeout as sleep } from 'node:timers/promises';
import { RequestError } from '@holdfast/protocol';
import type { StoreClient } from '../../../packages/adapters/session-store/src/index.ts';

/** A client whose cluster does not answer. */
export const absentClient: StoreClient = new Proxy({} as StoreClient, {
  get: (_client, name) => {
    const failure = new RequestError({ code: 'NO_QUORUM', problem: 'no majority answers' });
    // Like the real client, it first waits for a response.
    const fail = () => sleep(1).then(() => Promise.reject(failure));
    const isList = name === 'listAll' || name === 'loadAll';
    return isList ? () => ({ [Symbol.asyncIterator]: () => ({ next: fail }) }) : fail;
  },
});

/** A client whose cluster goes away when it is told to. */
export function clientUntilLost(client: StoreClient): { readonly client: StoreClient; readonly lose: () => void } {
  let current = client;
  const lose = () => {
    current = absentClient;
  };
  const call =
    (name: keyof StoreClient) =>
    (...args: unknown[]) =>
      (Reflect.get(current, name, current) as (...args: unknown[]) => unknown).apply(current, args);
  return { client: new Proxy(client, { get: (_client, name) => call(name as keyof StoreClient) }), lose };
}

/** Makes calls without awaiting them, and returns the unhandled rejections and the outcomes. */
export async function untakenOf(
  calls: readonly (() => unknown)[],
): Promise<{ readonly untaken: readonly unknown[]; readonly codes: readonly unknown[] }> {
  let promises: unknown[] = [];
  const untaken = await untakenDuring(async () => {
    promises = calls.map((call) => call());
    await sleep(30);
  });
  const settled = await Promise.allSettled(promises);
  const codes = settled.map((end) => end.status === 'rejected' && (end.reason as { code?: unknown }).code);
  return { untaken, codes };
}

/** Collects the unhandled rejections during a run, each of which would end a process. */
export async function untakenDuring(run: () => Promise<unknown>): Promise<readonly unknown[]> {
  const untaken: unknown[] = [];
  const note = (reason: unknown) => untaken.push(reason);
  process.on('unhandledRejection', note);
  try {
    await run();
    return untaken;
  } finally {
    process.off('unhandledRejection', note);
  }
}
