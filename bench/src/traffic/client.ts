/** The traffic benchmark's part of a client process. */

import { Choice } from '../../../e2e/src/workload.ts';
import type { Traffic } from '../model.ts';
import { dataSetNumberOf, idsFor, openSender, type Sender } from './senders.ts';

/** Keys that a connection creates at once, and the connections that do so. */
const CREATE_BATCH = 128;
const CREATORS = 4;

export class TrafficClient {
  readonly #choice = new Choice(1);
  /** How many keys of each data set exist. */
  readonly #created = new Map<number, number>();
  #senders: Sender[] = [];
  /** Connections without a request, longest idle first. */
  #idle: Sender[] = [];
  #keys = 0;

  /** Replaces the connections, and creates the keys that are missing. */
  async prepare(traffic: Traffic): Promise<void> {
    const { addresses, connections, keys, request } = traffic;
    await Promise.all(this.#senders.splice(0).map((sender) => sender.close()));
    const ids = idsFor(traffic);
    for (let index = 0; index < connections; index += 1) {
      this.#senders.push(await openSender(traffic, addresses[index % addresses.length] ?? '', ids));
    }
    let next = this.#created.get(dataSetNumberOf(request)) ?? 0;
    const create = async (sender: Sender): Promise<void> => {
      while (next < keys) {
        const batch = Array.from({ length: Math.min(CREATE_BATCH, keys - next) }, (_, offset) => next + offset);
        next += batch.length;
        await sender.create(batch);
      }
    };
    await Promise.all(this.#senders.slice(0, CREATORS).map(create));
    this.#created.set(dataSetNumberOf(request), next);
    this.#idle = [...this.#senders];
    this.#keys = keys;
  }

  /** Uses an idle connection. A single connection takes all requests. */
  async request(): Promise<void> {
    const isShared = this.#senders.length === 1;
    const sender = isShared ? this.#senders[0] : this.#idle.shift();
    if (sender === undefined) throw new Error('more requests in flight than connections');
    try {
      await sender.send(this.#nextKey);
    } finally {
      if (!isShared) this.#idle.push(sender);
    }
  }

  readonly #nextKey = (): number => this.#choice.index(this.#keys);
}
