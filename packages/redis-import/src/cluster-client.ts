import {
  type Answers,
  type EventCursor,
  type FailureCode,
  isRequestError,
  type ListFilter,
  type ListItem,
  type Operation,
  type Request,
} from '@holdfast/protocol';

/** The part of the cluster's client that an import or export uses. */
export interface ClusterClient {
  /** @throws {RequestError} */
  execute<O extends Operation>(
    request: Extract<Request, { type: O }>,
    options?: { readonly timeoutMs?: number },
  ): Promise<Answers[O]>;
  clusterNowMs(): number | undefined;
}

/** Long enough to outlast an election or a load spike. */
export const requestOptions = { timeoutMs: 30_000 } as const;

export async function* listSessions(
  client: ClusterClient,
  filter: ListFilter = {},
  withData = false,
): AsyncGenerator<readonly ListItem[]> {
  let cursor: string | null = null;
  do {
    const page: Answers['list'] = await client.execute<'list'>(
      { type: 'list', filter, limit: 1_000, withData, cursor },
      requestOptions,
    );
    yield page.items;
    cursor = page.cursor;
  } while (cursor !== null);
}

/** The cursor from which a `watch` request returns only future changes. */
export async function currentPosition(client: ClusterClient): Promise<EventCursor> {
  return (await client.execute<'watch'>({ type: 'watch', from: null, filter: {}, waitMs: 0 }, requestOptions)).next;
}

export async function ignoring<T>(code: FailureCode, request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (isRequestError(error) && error.code === code) return undefined;
    throw error;
  }
}

export function readSession<O extends 'get' | 'meta'>(client: ClusterClient, type: O, id: string) {
  const request = { type, id, stale: false } as Extract<Request, { type: O }>;
  return ignoring('NOT_FOUND', client.execute<O>(request, requestOptions));
}
