/**
 * Publish and subscribe through the nodes. Subscribers stay connected when the proxy fails over to another node, so
 * they cannot notice lost messages. The proxy therefore counts each possible loss, and logs rate-limited warnings.
 */
import { waitAtMost } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import { failureOf } from '@holdfast/protocol';
import type { Publication, ServerContext } from '@holdfast/redis';
import type { SubscriptionKind } from '@holdfast/redis/proxy';
import type { ProxyContext } from './context.ts';
import { MessageFeed } from './message-feed.ts';
import { MessagePublisher } from './message-publisher.ts';
import type { Upstream } from './upstream.ts';
import type { Upstreams } from './upstreams.ts';

const WARN_EVERY_MS = 1_000;
/** How long a stopping proxy waits for a node to accept its last messages. */
const FLUSH_MS = 1_000;

export class RemoteMessages {
  readonly #context: ProxyContext;
  readonly #upstreams: Upstreams;
  readonly #server: () => ServerContext;
  readonly #feeds = new Map<Upstream, MessageFeed>();
  readonly #publishers = new WeakMap<Upstream, MessagePublisher>();
  #warnedAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: ProxyContext, upstreams: Upstreams, server: () => ServerContext) {
    this.#context = context;
    this.#upstreams = upstreams;
    this.#server = server;
  }

  onSubscription(kind: SubscriptionKind, name: string): void {
    for (const feed of this.#feeds.values()) feed.note(kind, name);
  }

  async announceSubscriptions({ principal }: Requester): Promise<void> {
    const upstream = this.#upstreams.of(principal);
    if (upstream === undefined || upstream.ended.aborted || principal.role === 'monitor') return;
    await (this.#feeds.get(upstream) ?? this.#newFeed(upstream)).announce();
  }

  /** Pending while a new subscription is on its way to a node through `upstream`. Writes and publishes wait for it. */
  subscribing(upstream: Upstream): Promise<void> | undefined {
    return this.#feeds.get(upstream)?.subscribing;
  }

  async publish(requester: Requester, publication: Publication, isAwaited: boolean): Promise<number> {
    const upstream = this.#upstreams.of(requester.principal);
    if (upstream === undefined) return 0;
    const publisher = this.#publishers.get(upstream) ?? this.#newPublisher(upstream);
    try {
      return await publisher.publish({ ...publication, database: publication.database ?? 0 }, isAwaited);
    } catch (error) {
      this.#context.counters.unconfirmedMessages += 1;
      this.#warn('a published message may have been lost, because no node confirmed it', requester.principal.name);
      // After a timeout, the message may have been delivered. Report 0 receivers, as an error would cause a resend.
      if (failureOf(error).code === 'TIMEOUT') return 0;
      throw error;
    }
  }

  /** Waits for unsent messages. Scripts and transactions publish after they reply, so draining connections is not enough. */
  flush(): Promise<void> {
    const flushed = [...this.#upstreams.accepted.values()].map((upstream) => this.#publishers.get(upstream)?.flushed);
    return waitAtMost(this.#context.clock, FLUSH_MS, Promise.all(flushed));
  }

  #newPublisher(upstream: Upstream): MessagePublisher {
    const subscribing = (): Promise<void> | undefined => this.subscribing(upstream);
    const publisher = new MessagePublisher(upstream, { ...this.#context, subscribing });
    this.#publishers.set(upstream, publisher);
    return publisher;
  }

  #newFeed(upstream: Upstream): MessageFeed {
    const { channels } = this.#server();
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
