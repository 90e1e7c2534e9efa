import type { Fields, Packed } from '@holdfast/protocol';
import { type Channels, type SubscriptionKind, subscriptionKinds } from '../messages/channels.ts';
import type { Request } from './peers.ts';

const UPDATE_BYTES_MAX = 262_144;
const OVERHEAD_BYTES = 64;

/** Sends this node's subscriber counts to one peer: first all of them, then the changes, one update at a time. */
export class SubscriptionFeed {
  readonly #channels: Channels;
  readonly #sendRequest: (request: Request) => Promise<Fields | undefined>;
  readonly #random: () => number;
  readonly #changed = { shard: new Set<string>(), named: new Set<string>(), patterns: new Set<string>() };
  #stream = 0;
  #sequence = 0;
  #last = Promise.resolve();
  #isQueued = false;
  /** Whether the last update failed. If so, clients that subscribe or unsubscribe do not wait for this peer's update. */
  isFailing = false;

  constructor(
    channels: Channels,
    sendRequest: (request: Request) => Promise<Fields | undefined>,
    random: () => number,
  ) {
    this.#channels = channels;
    this.#sendRequest = sendRequest;
    this.#random = random;
  }

  get hasStarted(): boolean {
    return this.#sequence > 0;
  }

  note(kind: SubscriptionKind, name: string): void {
    this.#changed[kind].add(name);
  }

  /** Resolves once the peer has all changes, or sending fails. Sends even without changes, to detect a restarted peer. */
  send(): Promise<void> {
    if (this.#isQueued) return this.#last;
    this.#isQueued = true;
    this.#last = this.#last.then(async () => {
      this.#isQueued = false;
      let outcome = await this.#sendChanges();
      if (outcome === 'gap') outcome = await this.#sendChanges();
      this.isFailing = outcome !== 'applied';
    });
    return this.#last;
  }

  async #sendChanges(): Promise<'applied' | 'gap' | 'failed'> {
    if (!this.hasStarted) this.#stream = Math.floor(this.#random() * 2 ** 32);
    const pending = subscriptionKinds.flatMap((kind) => {
      const names = [...(this.hasStarted ? this.#changed[kind] : this.#channels[kind].audiences.keys())];
      this.#changed[kind].clear();
      return names.map((name) => ({ kind, name }));
    });
    do {
      const response = await this.#sendRequest([
        'subscriptions',
        this.#stream,
        this.#sequence++,
        ...this.#take(pending),
      ]);
      if (!response?.left) {
        this.#sequence = 0;
        return response === undefined ? 'failed' : 'gap';
      }
    } while (pending.length > 0);
    return 'applied';
  }

  #take(pending: { readonly kind: SubscriptionKind; readonly name: string }[]): Packed[] {
    const update: Packed[] = [];
    for (let sizeBytes = 0; sizeBytes < UPDATE_BYTES_MAX;) {
      const next = pending.pop();
      if (next === undefined) break;
      const groups = this.#channels[next.kind].audiences.get(next.name)?.groups ?? [];
      const packed = groups.flatMap(({ count, scope }) => [count, scope?.db ?? null, scope?.prefix ?? '']);
      update.push(next.kind, Buffer.from(next.name, 'latin1'), packed);
      sizeBytes += next.name.length + OVERHEAD_BYTES * (1 + groups.length);
    }
    return update;
  }
}
