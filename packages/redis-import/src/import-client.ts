import type { Answers, ListItem, Operation, Request } from '@holdfast/protocol';

/** The part of the cluster's client that an import uses. */
export interface ImportClient {
  /** @throws {RequestError} */
  execute<O extends Operation>(
    request: Extract<Request, { type: O }>,
    options?: { readonly timeoutMs?: number },
  ): Promise<Answers[O]>;
  clusterNowMs(): number | undefined;
}

/** An election, or a busy cluster, is waited out. */
export const patience = { timeoutMs: 30_000 } as const;

/**
 * All sessions, page by page. A list by prefix reads on until its page is full: for a prefix that few ids have, that is
 * all of the cluster within one request.
 */
export async function* allSessions(client: ImportClient): AsyncGenerator<readonly ListItem[]> {
  let cursor: string | null = null;
  do {
    const query = { type: 'list', filter: {}, limit: 1_000, withData: false } as const;
    const page: Answers['list'] = await client.execute<'list'>({ ...query, cursor }, patience);
    yield page.items;
    cursor = page.cursor;
  } while (cursor !== null);
}
