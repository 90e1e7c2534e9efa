import {
  boolean,
  bytesOrNull,
  flag,
  integer,
  members,
  nested,
  type Part,
  request,
  response,
  rows,
  text,
  textOrNull,
  texts,
  trailing,
} from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { query } from '../definition.ts';
import { checkFilter, filter, type ListFilter } from '../shared/list-filter.ts';
import { metadata, type SessionMetadata } from '../shared/session.ts';

/** Requests one page of matching sessions. Does not count as an access. */
export interface ListQuery {
  readonly type: 'list';
  readonly filter: ListFilter;
  /** Maximum number of items. A page is also limited to `listPageBytesMax`. */
  readonly limit: number;
  /** The cursor returned with the previous page, or null for the first page. */
  readonly cursor: string | null;
  /** Whether sessions come with their data. Default false. */
  readonly withData?: boolean;
  /** The page has `ids`, and no `items`. Nodes of 0.11.0 refuse it. */
  readonly idsOnly?: boolean | undefined;
}
export interface ListItem {
  readonly id: string;
  /** Null unless `withData` was set. */
  readonly data: Uint8Array | null;
  readonly metadata: SessionMetadata;
}
export interface ListPage {
  readonly items: readonly ListItem[];
  readonly cursor: string | null;
  readonly ids?: readonly string[];
}

const item: Part<ListItem> = members({ id: text, data: bytesOrNull, metadata });

export const list = query({
  type: 'list',
  code: 66,
  access: 'read',
  keys: 'filter',
  request: request<ListQuery>('list', {
    filter: nested(filter),
    limit: integer,
    cursor: textOrNull,
    withData: flag,
    idsOnly: trailing(boolean),
  }),
  /** The cursor's content is checked by the state machine. */
  check({ filter, limit, cursor }) {
    checkFilter(filter);
    if (!Number.isSafeInteger(limit) || limit < 1 || limit > limits.listLimitMax) {
      throw invalid(
        `the page limit is ${limit}`,
        `use a limit from 1 to ${limits.listLimitMax}, and fetch further pages with the cursor`,
      );
    }
    if (cursor !== null) checkText(cursor, 'the cursor', limits.cursorBytesMax);
  },
  answer: response<ListPage>({ cursor: textOrNull, items: rows(item), ids: trailing(texts) }),
  isLinearizable: () => true,
});
