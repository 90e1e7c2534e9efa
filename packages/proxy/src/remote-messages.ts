/**
 * Publish and subscribe through the nodes. As in Redis, a message is delivered at most once. After a failover the proxy
 * subscribes again on another node, and keeps the connections of its subscribers. It counts and logs the possible gap,
 * because they cannot notice it.
 */
import { pause } from '@holdfast/client/internal';
import type { Requester } from '@holdfast/frontend';
import { failureOf, type ProxyMessage, type ProxySubscription, transferMs } from '@holdfast/protocol';
import type { PortFacts, Publication } from '@holdfast/redis';
import { Push, type Subscriber, type SubscriptionKind, subscriptionKinds } from '@holdfast/redis/proxy';
import type { ProxyContext } from './context.ts';
import type { Upstream } from './upstream.ts';
import type { Upstreams } from './upstreams.ts';

/** How long a node waits for a message. */
const WAIT_MS = 500;
const RETRY_MS = 100;
/** The changes in one request take about this many bytes. */
const UPDATE_BYTES = 262_144;
const OVERHEAD_BYTES = 64;
const WARN_EVERY_MS = 1_000;

const pushNames = { named: 'message', patterns: 'pmessage', shard: 'smessage' } as const;

interface FeedPorts extends ProxyContext {
  /** Those of the feed's token. */
  subscribersOf(kind: SubscriptionKind, name: string): Subscriber[];
  names(kind: SubscriptionKind): Iterable<string>;
  onGap(problem: string): void;
}

export class RemoteMessages {
  readonly #context: ProxyContext;
  readonly #upstreams: Upstreams;
  readonly #port: () => PortFacts;
  readonly #feeds = new Map<Upstream, MessageFeed>();
  #warnedAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: ProxyContext, upstreams: Upstreams, port: () => PortFacts) {
    this.#context = context;
    this.#upstreams = upstreams;
    this.#port = port;
  }

  /** The subscribers of a channel or pattern have changed. */
  onSubscription(kind: SubscriptionKind, name: string): void {
    for (const feed of this.#feeds.values()) feed.note(kind, name);
  }

  async announceSubscriptions({ principal }: Requester): Promise<void> {
    const upstream = this.#upstreams.of(principal);
    if (upstream === undefined || upstream.ended.aborted || principal.role === 'monitor') return;
    await (this.#feeds.get(upstream) ?? this.#newFeed(upstream)).send();
  }

  async publish(requester: Requester, { channel, message, database, isSharded }: Publication): Promise<number> {
    const query = { type: 'redis-publish', database: database ?? 0, isSharded, channel, message } as const;
    const upstream = this.#upstreams.of(requester.principal);
    if (upstream === undefined) return 0;
    const timeoutMs = upstream.timeoutMs + transferMs(message.length);
    try {
      return (await upstream.request(query, { timeoutMs })).receivers;
    } catch (error) {
      this.#context.counters.unconfirmedMessages += 1;
      this.#warn('a published message may have been lost, because no node confirmed it', requester.principal.name);
      // After an error, a library would publish the message again.
      if (failureOf(error).code === 'TIMEOUT') return 0;
      throw error;
    }
  }

  #newFeed(upstream: Upstream): MessageFeed {
    const { channels } = this.#port();
    const feed = new MessageFeed(upstream, {
      ...this.#context,
      names: (kind) => channels[kind].audiences.keys(),
      subscribersOf: (kind, name) =>
        [...(channels[kind].audiences.get(name)?.subscribers ?? [])].filter(
          ({ principal }) => this.#upstreams.of(principal) === upstream,
        ),
      onGap: (problem) => {
        this.#context.counters.messageGaps += 1;
        this.#warn(`Redis subscribers may have missed messages: ${problem}`, upstream.status?.name ?? '');
      },
    });
    this.#feeds.set(upstream, feed);
    upstream.ended.addEventListener('abort', () => this.#feeds.delete(upstream));
    return feed;
  }

  #warn(message: string, token: string): void {
    const { clock, log } = this.#context;
    if (clock.monotonicMs() - this.#warnedAtMs < WARN_EVERY_MS) return;
    this.#warnedAtMs = clock.monotonicMs();
    log('warn', message, { token });
  }
}

/** The subscriptions of one token, as a stream on one node. Names have one character for each byte. */
class MessageFeed {
  readonly #upstream: Upstream;
  readonly #ports: FeedPorts;
  /** The names whose subscribers the node has yet to count. */
  readonly #changed = { shard: new Set<string>(), named: new Set<string>(), patterns: new Set<string>() };
  /** The kinds and names that have subscribers, as of the last update. */
  readonly #subscribed = new Set<string>();
  /** Undefined: the next update starts a stream. */
  #stream: { readonly id: number; nextNumber: number } | undefined;
  #lastUpdate = Promise.resolve();
  #isUpdateQueued = false;
  #openUpdates = 0;
  #isReceiving = false;
  /** A gap has been reported, and no stream has begun since. */
  #isInGap = false;

  constructor(upstream: Upstream, ports: FeedPorts) {
    this.#upstream = upstream;
    this.#ports = ports;
  }

  note(kind: SubscriptionKind, name: string): void {
    // An idle feed reads all subscriptions when it starts again.
    if (!this.#isReceiving && this.#openUpdates === 0) return;
    this.#changed[kind].add(name);
    void this.send();
  }

  /** Resolves when a node has all changes so far, or none could be reached. One update is in flight at a time. */
  send(): Promise<void> {
    if (this.#isUpdateQueued) return this.#lastUpdate;
    this.#isUpdateQueued = true;
    this.#openUpdates += 1;
    this.#lastUpdate = this.#lastUpdate.then(async () => {
      this.#isUpdateQueued = false;
      await this.#update().catch(() => this.#restart('no node has taken the subscriptions'));
      this.#openUpdates -= 1;
      if (!this.#isReceiving) void this.#receive();
    });
    return this.#lastUpdate;
  }

  async #update(): Promise<void> {
    for (;;) {
      const stream = this.#stream;
      if (stream === undefined) this.#markAllChanged();
      const changes = this.#takeChanges();
      if (changes.length === 0) return;
      const answer = await this.#upstream.request({ type: 'redis-subscribe', stream: stream?.id ?? null, changes });
      if (stream !== this.#stream) continue;
      if (answer.stream === null) this.#restart('their node has failed or was left');
      else {
        this.#stream ??= { id: answer.stream, nextNumber: 0 };
        this.#isInGap = false;
      }
    }
  }

  #markAllChanged(): void {
    this.#subscribed.clear();
    for (const kind of subscriptionKinds) for (const name of this.#ports.names(kind)) this.#changed[kind].add(name);
  }

  #takeChanges(): ProxySubscription[] {
    const changes: ProxySubscription[] = [];
    let sizeBytes = 0;
    for (const kind of subscriptionKinds) {
      for (const name of this.#changed[kind]) {
        if (sizeBytes > UPDATE_BYTES) return changes;
        this.#changed[kind].delete(name);
        const count = this.#ports.subscribersOf(kind, name).length;
        if (count > 0) this.#subscribed.add(`${kind} ${name}`);
        else if (!this.#subscribed.delete(`${kind} ${name}`)) continue;
        changes.push({ kind, name: Buffer.from(name, 'latin1'), count });
        sizeBytes += OVERHEAD_BYTES + name.length;
      }
    }
    return changes;
  }

  #restart(problem: string): void {
    if (!this.#isInGap && !this.#upstream.ended.aborted) this.#ports.onGap(problem);
    this.#isInGap = true;
    this.#stream = undefined;
  }

  async #receive(): Promise<void> {
    const { ended } = this.#upstream;
    this.#isReceiving = true;
    while (!ended.aborted && (this.#subscribed.size > 0 || this.#openUpdates > 0)) {
      if (this.#stream === undefined || this.#subscribed.size === 0) await this.send();
      if (!(await this.#receivePage())) await pause(this.#ports.clock, RETRY_MS, ended);
    }
    this.#stream = undefined;
    this.#isReceiving = false;
  }

  /** Resolves to false if no node has answered. */
  async #receivePage(): Promise<boolean> {
    const stream = this.#stream;
    if (stream === undefined) return false;
    const query = { type: 'redis-receive', stream: stream.id, waitMs: WAIT_MS } as const;
    const page = await this.#upstream
      .request(query, { timeoutMs: WAIT_MS + this.#upstream.timeoutMs })
      .catch(() => undefined);
    // A newer stream may have the same messages.
    if (page === undefined || stream !== this.#stream) return page !== undefined;
    if (page.first === null) this.#restart('their node has failed or was left');
    else {
      if (page.first !== stream.nextNumber) this.#ports.onGap('the proxy has fallen behind');
      stream.nextNumber = page.first + page.messages.length;
      for (const message of page.messages) this.#deliver(message);
    }
    return true;
  }

  #deliver({ kind, name, channel, message }: ProxyMessage): void {
    const subscribers = this.#ports.subscribersOf(kind, Buffer.from(name).toString('latin1'));
    if (message === null) {
      for (const subscriber of subscribers) subscriber.destroy();
      return;
    }
    // Copies, because a message that waits would keep its whole page.
    const parts = [...(kind === 'patterns' ? [name] : []), channel, message].map((part) => Buffer.from(part));
    const push = new Push([[pushNames[kind], ...parts]]);
    for (const subscriber of subscribers) subscriber.push(push, OVERHEAD_BYTES + channel.length + message.length);
  }
}
