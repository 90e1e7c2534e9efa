/**
 * Splits a call for many keys into pages. Sent all at once, the requests could time out in the client's queue, and
 * would leave no capacity for other calls.
 */

const PAGE_ITEMS_MAX = 250;
const PAGE_BYTES_MAX = 2 * 1_048_576;

export function pagesOf<T>(items: readonly T[], bytesOf: (item: T) => number = () => 0): T[][] {
  let page: T[] = [];
  let pageBytes = 0;
  const pages = [page];
  for (const item of items) {
    if (page.length >= PAGE_ITEMS_MAX || pageBytes >= PAGE_BYTES_MAX) {
      page = [];
      pageBytes = 0;
      pages.push(page);
    }
    page.push(item);
    pageBytes += bytesOf(item);
  }
  return pages;
}

/** Calls `call` for each item, concurrently within a page. If one fails, rejects once the rest of its page has settled. */
export async function mapPages<T, R>(pages: readonly (readonly T[])[], call: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (const page of pages) {
    for (const outcome of await Promise.allSettled(page.map((item) => call(item)))) {
      if (outcome.status === 'rejected') throw outcome.reason;
      results.push(outcome.value);
    }
  }
  return results;
}

export function readMany<T, R>(items: readonly T[], read: (item: T) => Promise<R>): Promise<R[]> {
  return mapPages(pagesOf(items), read);
}
