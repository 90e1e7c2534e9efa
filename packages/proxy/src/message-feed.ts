import { waitAtMost } from '@holdfast/base';
import { pause } from '@holdfast/client/internal';
import { failureOf, type MessageId, type ProxyMessage, type ProxySubscription } from '@holdfast/protocol';
import {
  Offsets,
  Push,
  SUBSCRIBED_MS,
  type Subscriber,
  type SubscriptionKind,
  subscriptionKinds,
} from '@holdfast/redis/proxy';
import type { ProxyContext } from './context.ts';
import type { Upstream } from './upstream.ts';

/** How long a node keeps a long poll open while there is no message. */
const WAIT_MS = 500;
const RETRY_MS = 100;
/** Subscription changes are split into requests of about this size. */
const UPDATE_BYTES = 262_144;
const OVERHEAD_BYTES = 64;
/** The longest that this token's writes and publishes wait for a new subscription to reach the node. */
const SUBSCRIBING_MS = 1_000;

const pushNames = { named: 'message', patterns: 'pmessage', shard: 'smessage' } as const;

interface FeedPorts extends ProxyContext {
  /** Returns only the subscribers that authenticated with the feed's token. */
  subscribersOf(kind: SubscriptionKind, name: string): Subscriber[];
  names(kind: SubscriptionKind): Iterable<string>;
  onGap(problem: string): void;
}

interface QueuedUpdate {
  subscribing?: Promise<void>;
  announced?: Promise<unknown>;
}

interface Stream {
  readonly id: number;
  /** The next read must ask the node to resume from the feed's offsets. */
  mustResume: boolean;
  isRead: boolean;
  /** The sequence number expected on the next page (the response to one long poll). */
  nextNumber: number;
  /** A message arrives once per matching subscription. If its copies span pages, they wait here until all have arrived. */
  readonly held: ProxyMessage[];
}

/**
 * Receives the pub/sub messages for one token. Its subscriptions form a stream on one node, which the feed long-polls.
 * The feed tracks the last message number of each publisher, so that after a failure a new stream on any node resumes
 * from those offsets. Channel and pattern names are Latin-1 strings: one character for each byte.
 */
export class MessageFeed {
  /**
   * Pending while a new subscription is on its way to the node. Writes and publishes wait for it, because some clients
   * publish on another connection without awaiting the reply to SUBSCRIBE, and would miss that message.
   */
  subscribing: Promise<void> | undefined;
  readonly #upstream: Upstream;
  readonly #ports: FeedPorts;
  /** The channels and patterns whose subscriber counts have yet to be sent to the node. */
  readonly #changed = { shard: new Set<string>(), named: new Set<string>(), patterns: new Set<string>() };
  /** The subscriptions that were sent to the node and not ended since, each as `kind name`. */
  readonly #subscribed = new Set<string>();
  /** Undefined: the next update starts a stream. */
  #stream: Stream | undefined;
  readonly #offsets = new Offsets();
  /** When `#offsets` was last up to date. If undefined, the next stream does not resume, and gets only new messages. */
  #currentAtMs: number | undefined;
  #subscribedAtMs = 0;
  #lastUpdate = Promise.resolve();
  #queued: QueuedUpdate | undefined;
  /** A possible message loss was reported, and no stream has begun since. Suppresses duplicate reports. */
  #isInGap = false;

  constructor(upstream: Upstream, ports: FeedPorts) {
    this.#upstream = upstream;
    this.#ports = ports;
    for (const kind of subscriptionKinds) for (const name of ports.names(kind)) this.note(kind, name);
  }

  note(kind: SubscriptionKind, name: string): void {
    const isNew = !this.#subscribed.has(`${kind} ${name}`);
    if (isNew && this.#ports.subscribersOf(kind, name).length === 0) return;
    this.#changed[kind].add(name);
    const queued = this.#queueUpdate();
    if (isNew) queued.subscribing ??= this.#holdWrites();
  }

  /**
   * Resolves once every reachable node knows the subscription changes so far, or sending them has failed. This wait
   * does not delay later changes.
   */
  announce(): Promise<unknown> {
    const queued = this.#queueUpdate();
    queued.announced ??= this.#lastUpdate.then(async () => {
      if (this.#stream === undefined) return;
      const query = { type: 'redis-stream-update', stream: this.#stream.id, waitsForPeers: true, changes: [] } as const;
      await this.#upstream.request(query).catch(() => {});
    });
    return queued.announced;
  }

  #holdWrites(): Promise<void> {
    const subscribing = waitAtMost(this.#ports.clock, SUBSCRIBING_MS, this.#lastUpdate).then(() => {
      if (this.subscribing === subscribing) this.subscribing = undefined;
    });
    this.subscribing = subscribing;
    return subscribing;
  }

  /** Schedules sending the subscription changes to the node, after any update that is in flight. */
  #queueUpdate(): QueuedUpdate {
    if (this.#queued !== undefined) return this.#queued;
    this.#lastUpdate = this.#lastUpdate.then(() => {
      this.#queued = undefined;
      return this.#update().catch((error) => this.#retryLater(error));
    });
    this.#queued = {};
    return this.#queued;
  }

  #retryLater(error: unknown): void {
    const { ended } = this.#upstream;
    this.#stream = undefined;
    if (this.#currentAtMs === undefined || failureOf(error).code === 'VALIDATION')
      this.#reportGap('no node has taken the subscriptions');
    void pause(this.#ports.clock, RETRY_MS, ended).then(() => ended.aborted || this.#queueUpdate());
  }

  async #update(): Promise<void> {
    for (;;) {
      const stream = this.#stream;
      if (stream === undefined) this.#markAllChanged();
      const { changes, hasMore } = this.#takeChanges();
      if (changes.length === 0) break;
      if (stream === undefined) await this.#open(changes);
      else if (!(await this.#change(stream, changes))) this.#end(stream);
      // Changes made during this update are left to the next one. Sending them here could keep the loop running
      // forever.
      if (this.#stream !== undefined && !hasMore) break;
    }
    if (this.#stream === undefined) this.#currentAtMs = undefined;
    else if (!this.#stream.isRead) void this.#read(this.#stream);
  }

  async #open(changes: readonly ProxySubscription[]): Promise<void> {
    if (this.#currentAtMs === undefined) this.#subscribedAtMs = this.#ports.clock.monotonicMs();
    const query = { type: 'redis-stream-update', stream: null, waitsForPeers: false, changes } as const;
    const { stream: id, offsets } = await this.#upstream.request(query);
    if (id === null) throw new Error('the node has started no stream');
    const mustResume = this.#currentAtMs !== undefined || this.#startAt(offsets);
    this.#stream = { id, mustResume, isRead: false, nextNumber: 0, held: [] };
    this.#isInGap = false;
  }

  /**
   * Skips the messages published before the subscription, by advancing to the node's offsets (`ids`). Returns true if
   * the feed has seen later messages than the node, so that the stream must resume from the feed's offsets.
   */
  #startAt(ids: readonly MessageId[]): boolean {
    const ofNode = new Offsets(ids);
    for (const id of ids) this.#offsets.advance(id);
    this.#currentAtMs = this.#ports.clock.monotonicMs();
    return this.#offsets.ids.some(({ publisher, number }) => number > ofNode.of(publisher));
  }

  /** Resolves to false if the stream has ended. */
  async #change({ id: stream }: Stream, changes: readonly ProxySubscription[]): Promise<boolean> {
    const query = { type: 'redis-stream-update', stream, waitsForPeers: false, changes } as const;
    return (await this.#upstream.request(query)).stream === stream;
  }

  #markAllChanged(): void {
    this.#subscribed.clear();
    for (const kind of subscriptionKinds) for (const name of this.#ports.names(kind)) this.#changed[kind].add(name);
  }

  #takeChanges(): { changes: ProxySubscription[]; hasMore: boolean } {
    const changes: ProxySubscription[] = [];
    let sizeBytes = 0;
    for (const kind of subscriptionKinds) {
      for (const name of this.#changed[kind]) {
        if (sizeBytes > UPDATE_BYTES) return { changes, hasMore: true };
        this.#changed[kind].delete(name);
        const count = this.#ports.subscribersOf(kind, name).length;
        if (count > 0) this.#subscribed.add(`${kind} ${name}`);
        else if (!this.#subscribed.delete(`${kind} ${name}`)) continue;
        changes.push({ kind, name: Buffer.from(name, 'latin1'), count });
        sizeBytes += OVERHEAD_BYTES + name.length;
      }
    }
    return { changes, hasMore: false };
  }

  #end(stream: Stream): void {
    if (stream !== this.#stream) return;
    this.#stream = undefined;
    this.#queueUpdate();
  }

  /** Reports a loss of messages that resuming cannot repair. */
  #reportGap(problem: string): void {
    if (!this.#isInGap && !this.#upstream.ended.aborted) this.#ports.onGap(problem);
    this.#isInGap = true;
    this.#currentAtMs = undefined;
  }

  async #read(stream: Stream): Promise<void> {
    const { ended } = this.#upstream;
    stream.isRead = true;
    while (stream === this.#stream && !ended.aborted) {
      if (this.#subscribed.size === 0) {
        this.#stream = undefined;
        this.#currentAtMs = undefined;
        return;
      }
      await this.#readPage(stream).catch(() => pause(this.#ports.clock, RETRY_MS, ended));
    }
  }

  async #readPage(stream: Stream): Promise<void> {
    const { clock } = this.#ports;
    const sentAtMs = clock.monotonicMs();
    const ageMs = Math.floor(sentAtMs - (this.#currentAtMs ?? 0));
    const subscribed = { publisher: SUBSCRIBED_MS, number: Math.ceil(sentAtMs - this.#subscribedAtMs) };
    const from = stream.mustResume ? { ageMs, offsets: [...this.#offsets.ids, subscribed] } : null;
    const query = { type: 'redis-stream-read', stream: stream.id, waitMs: WAIT_MS, from } as const;
    const timeoutMs = WAIT_MS + this.#upstream.timeoutMs;
    const page = await this.#upstream.request(query, { timeoutMs });
    if (stream !== this.#stream || page.number !== stream.nextNumber) return this.#end(stream);
    stream.nextNumber += 1;
    stream.mustResume = false;
    // The page may have waited for long in the network, or in the socket of a paused proxy. So it is dated by the
    // earliest time at which the node can have sent it. For an empty page, that is the end of the long poll.
    const madeAtMs = sentAtMs + (page.messages.length === 0 ? WAIT_MS : 0);
    this.#currentAtMs = Math.min(madeAtMs, clock.monotonicMs());
    for (const id of page.offsets) this.#offsets.advance(id);
    if (page.hasGap) this.#ports.onGap('a node has failed, or the proxy has fallen too far behind');
    const count = stream.held.push(...page.messages) - page.incomplete;
    if (page.incomplete === page.messages.length) return;
    for (const message of stream.held.splice(0, count)) this.#deliver(message);
  }

  #deliver({ kind, name, channel, message }: ProxyMessage): void {
    const subscribers = this.#ports.subscribersOf(kind, Buffer.from(name).toString('latin1'));
    if (message === null) {
      for (const subscriber of subscribers) subscriber.destroy();
      return;
    }
    // The parts are copied, because a queued message would otherwise keep its whole page in memory.
    const parts = [...(kind === 'patterns' ? [name] : []), channel, message].map((part) => Buffer.from(part));
    const push = new Push([[pushNames[kind], ...parts]]);
    for (const subscriber of subscribers) subscriber.push(push, OVERHEAD_BYTES + channel.length + message.length);
  }
}
