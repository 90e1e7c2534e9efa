import { TransientMap } from '@holdfast/base';

/** Collects the items of one event loop iteration into a batch for each key. A batch takes no item once it is sent. */
export class Batcher<Key, Item> {
  readonly #batches = new TransientMap<Key, { readonly items: Item[]; share: number }>();
  readonly #soon: (run: () => void) => void;
  readonly #send: (items: Item[]) => void;

  constructor(soon: (run: () => void) => void, send: (items: Item[]) => void) {
    this.#soon = soon;
    this.#send = send;
  }

  /** @param share the fraction of a batch that the item fills */
  add(key: Key, item: Item, share = 0): void {
    const batch = this.#batches.get(key);
    if (batch !== undefined && batch.share + share <= 1) {
      batch.items.push(item);
      batch.share += share;
      return;
    }
    const items = [item];
    this.#batches.set(key, { items, share });
    this.#soon(() => {
      this.#batches.delete(key);
      this.#send(items);
    });
  }
}
