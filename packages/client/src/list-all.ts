/** Lists of any length, page by page. */
import type { Answers, ListFilter, ListItem } from '@holdfast/protocol';
import type { RequestOptions } from './options.ts';

export interface ListAllOptions extends RequestOptions {
  /** Number of sessions fetched per request. Default 500. */
  readonly pageSize?: number;
}

/** The part of a client that is needed here. */
interface Lister {
  list(
    filter: ListFilter,
    options: RequestOptions & { limit: number; cursor: string | null; withData: boolean },
  ): Promise<Answers['list']>;
}

export async function* listPages(
  client: Lister,
  filter: ListFilter,
  { pageSize = 500, ...each }: ListAllOptions,
  withData: boolean,
): AsyncGenerator<readonly ListItem[], undefined> {
  let cursor: string | null = null;
  do {
    const page: Answers['list'] = await client.list(filter, { ...each, limit: pageSize, cursor, withData });
    yield page.items;
    cursor = page.cursor;
  } while (cursor !== null);
}
