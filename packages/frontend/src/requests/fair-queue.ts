export interface QueueItem {
  /** The queue assigns it. An item that is added with one gets that position back. */
  position?: { readonly finishTime: number; readonly arrival: number } | undefined;
}

/** Self-clocked fair queueing: cheaper items pass more expensive ones, but not forever. */
export class FairQueue<Item extends QueueItem> {
  readonly #items: Item[] = [];
  #virtualTime = 0;
  #arrivals = 0;

  get length(): number {
    return this.#items.length;
  }

  get first(): Item | undefined {
    return this.#items[0];
  }

  add(item: Item, cost: number): void {
    item.position ??= { finishTime: this.#virtualTime + cost, arrival: this.#arrivals++ };
    const { finishTime, arrival } = item.position;
    const isAhead = ({ position }: Item): boolean =>
      position !== undefined && (position.finishTime - finishTime || position.arrival - arrival) < 0;
    this.#items.splice(this.#items.findLastIndex(isAhead) + 1, 0, item);
  }

  /** The first item has its turn. */
  shift(): void {
    this.#virtualTime = Math.max(this.#virtualTime, this.#items.shift()?.position?.finishTime ?? 0);
  }

  /** Takes items out without a turn. */
  remove(isRemoved: (item: Item) => boolean): Item[] {
    const removed: Item[] = [];
    for (const item of this.#items.splice(0)) (isRemoved(item) ? removed : this.#items).push(item);
    return removed;
  }
}
