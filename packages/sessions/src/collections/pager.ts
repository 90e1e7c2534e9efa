import { corrupt, pooledBytes, type RequestError } from '@holdfast/protocol';
import type { Head } from './head.ts';
import { CHILD_BYTES, type Child, overflowChild, Page, type Part, pageTypes } from './page.ts';
import { pageId } from './record-ids.ts';

/** Reads a page by its record ID. The result need only be valid until the next call. */
export type ReadPage = (id: string) => Uint8Array | undefined;
/** Writes a page, or removes it if `data` is undefined. */
export type WritePage = (id: string, data: Uint8Array | undefined) => void;

/** Overflow pages of more than this many times the page size are freed in the background. */
const FREED_AT_ONCE_PAGES_MAX = 16;

/** The pages of one collection. Changes are private until `commit`. */
export class Pager {
  readonly head: Head;
  readonly #read: ReadPage;
  /** Loaded and new pages by number. A new overflow page is held as plain bytes. */
  readonly #pages = new Map<number, Page | Uint8Array>();
  readonly #freed: number[] = [];
  readonly #firstNewPage: number;

  constructor(head: Head, read: ReadPage) {
    this.head = head;
    this.#read = read;
    this.#firstNewPage = head.nextPage;
  }

  get(number: number): Page {
    const page = this.#load(number);
    if (page instanceof Page) return page;
    throw this.#damaged(number, 'has the wrong type');
  }

  add(page: Page): Child {
    const number = this.head.nextPage++;
    page.isChanged = true;
    this.#pages.set(number, page);
    return page.summary(number);
  }

  free(number: number): void {
    this.#pages.delete(number);
    if (number < this.#firstNewPage) this.#freed.push(number);
  }

  /** Returns the name or value of the leaf entry at offset `at`. The bytes are valid until the next call of any method. */
  content(page: Page, at: number, part: Part): Uint8Array {
    const overflow = page.overflowOf(at, part);
    if (overflow === undefined) {
      const start = page.startOf(at, part);
      return page.buffer.subarray(start, start + page.lengthOf(at, part));
    }
    const data = this.#load(overflow.page);
    if (data instanceof Page) throw this.#damaged(overflow.page, 'has the wrong type');
    return data.subarray(1);
  }

  /** Moves a long name or value to an overflow page. */
  inlineOrOverflow(content: Uint8Array): Uint8Array | Child {
    if (content.length <= this.head.pageBytes / 4) return content;
    const data = pooledBytes(1 + content.length);
    data[0] = pageTypes.overflow;
    data.set(content, 1);
    const number = this.head.nextPage++;
    this.#pages.set(number, data);
    return overflowChild(number, content.length);
  }

  freeOverflow(overflow: Child): void {
    const isLarge = overflow.bytes > FREED_AT_ONCE_PAGES_MAX * this.head.pageBytes;
    if (isLarge && overflow.page < this.#firstNewPage) this.discard(overflow);
    else this.free(overflow.page);
  }

  /**
   * Pushes a subtree onto the garbage stack, to be freed later. The stack is a branch page. When it is full, it is
   * stored as an ordinary page, and a new stack starts with a reference to that page.
   */
  discard(child: Child): void {
    const { head } = this;
    if (head.garbage.end + CHILD_BYTES > head.pageBytes) {
      const full = this.add(head.garbage);
      head.garbage = Page.empty(pageTypes.branch);
      head.garbage.insertChild(head.garbage.end, full);
    }
    head.garbage.insertChild(head.garbage.end, child);
  }

  /** Frees the top page of the garbage stack, and pushes its children. Returns the page, or an overflow page's size. */
  freeDiscarded(): Page | number {
    const { garbage } = this.head;
    const number = garbage.pageAt(garbage.end - CHILD_BYTES);
    garbage.remove(garbage.end - CHILD_BYTES, garbage.end);
    const page = this.#load(number);
    this.free(number);
    if (!(page instanceof Page)) return page.length;
    for (const child of page.references()) this.discard(child);
    return page;
  }

  commit(write: WritePage): void {
    const { id } = this.head;
    for (const number of this.#freed) write(pageId(id, number), undefined);
    for (const [number, page] of this.#pages) {
      if (!(page instanceof Page)) write(pageId(id, number), page);
      else if (page.isChanged) write(pageId(id, number), page.data);
    }
  }

  #load(number: number): Page | Uint8Array {
    const cached = this.#pages.get(number);
    if (cached !== undefined) return cached;
    const data = this.#read(pageId(this.head.id, number));
    if (data === undefined) throw this.#damaged(number, 'is missing');
    if (data[0] === pageTypes.overflow) return data;
    const page = new Page(data);
    this.#pages.set(number, page);
    return page;
  }

  #damaged(number: number, problem: string): RequestError {
    return corrupt(
      `page ${number} of collection ${this.head.id} ${problem}`,
      "this node's state must be rebuilt from a snapshot and the log",
    );
  }
}
