/** This node's pub/sub subscriptions. Names are Latin-1 strings, one character per byte. */
import { hasAccess, mayUseKey, type Principal } from '@holdfast/frontend';
import { matches, STEPS_MAX } from '../commands/glob.ts';
import { mayUseChannel } from '../commands/permissions.ts';
import { Push, ReplyError } from '../protocol/reply.ts';

/** Limits per connection and subscription kind. */
const SUBSCRIPTIONS_MAX = 10_000;
const SUBSCRIPTION_BYTES_MAX = 16 * 1_048_576;
const OVERHEAD_BYTES = 64;

export interface Publication {
  readonly channel: Buffer;
  readonly message: Uint8Array;
  /**
   * The publisher's database, or null if unknown. Subscribers whose token is limited to a database or key prefix get
   * only their own database's messages. All other subscribers get messages from every database.
   */
  readonly database: number | null;
  readonly isSharded: boolean;
}

export interface Subscriber {
  /** The subscriber's identity and permissions. They are checked for every message, because they can change. */
  readonly principal: Principal | undefined;
  /**
   * If this object represents subscribers at a proxy, how many there are. `notify` skips it, because proxies generate
   * their own keyspace notifications.
   */
  readonly proxied?: number;
  /** Sends a push message. It may close the connection. */
  push(message: Push, sizeBytes: number): void;
  destroy(): void;
}

/** Shard channels are channels in a namespace of their own, which patterns do not match. */
export const subscriptionKinds = ['shard', 'named', 'patterns'] as const;
export type SubscriptionKind = (typeof subscriptionKinds)[number];

/** The subscribers of one channel or pattern whose access is limited to the same database and key prefix, if any. */
export interface SubscriberGroup extends Pick<Principal, 'scope'> {
  readonly count: number;
}

class Audience {
  readonly bytes: Buffer;
  readonly subscribers = new Set<Subscriber>();

  constructor(name: string) {
    this.bytes = Buffer.from(name, 'latin1');
  }

  get groups(): SubscriberGroup[] {
    const groups = new Map<string | undefined, SubscriberGroup>();
    for (const { principal, proxied = 1 } of this.subscribers) {
      if (principal === undefined || !hasAccess(principal, 'read')) continue;
      const { scope } = principal;
      const key = scope && `${scope.db}:${scope.prefix}`;
      groups.set(key, { scope, count: (groups.get(key)?.count ?? 0) + proxied });
    }
    return [...groups.values()];
  }
}

/** In a proxy, selects the subscribers that authenticated with one token. */
export type PrincipalFilter = (principal: Principal) => boolean;
const everyone: PrincipalFilter = () => true;

const noNames: ReadonlySet<string> = new Set();

/** Whether a channel or pattern selects keyspace notifications. */
export function isAboutKeys(name: string): boolean {
  return name.startsWith('__key');
}

class Subscriptions {
  readonly audiences = new Map<string, Audience>();
  readonly #names = new Map<Subscriber, Set<string>>();
  /** The number of channels or patterns that select keyspace notifications. */
  aboutKeys = 0;
  readonly onChange: (name: string) => void;

  constructor(onChange: (name: string) => void) {
    this.onChange = onChange;
  }

  of(subscriber: Subscriber): ReadonlySet<string> {
    return this.#names.get(subscriber) ?? noNames;
  }

  /** @throws {ReplyError} */
  checkCapacity(subscriber: Subscriber, names: readonly string[]): void {
    const own = this.of(subscriber);
    const all = [...own, ...names.filter((name) => !own.has(name))];
    if (all.length <= SUBSCRIPTIONS_MAX && all.reduce((sum, { length }) => sum + length, 0) <= SUBSCRIPTION_BYTES_MAX)
      return;
    throw new ReplyError(
      `ERR a connection is limited to ${SUBSCRIPTIONS_MAX} subscriptions and ${SUBSCRIPTION_BYTES_MAX} bytes of channel names: open another connection`,
    );
  }

  add(subscriber: Subscriber, name: string): void {
    let audience = this.audiences.get(name);
    if (audience === undefined) {
      audience = new Audience(name);
      this.audiences.set(name, audience);
      if (isAboutKeys(name)) this.aboutKeys += 1;
    }
    audience.subscribers.add(subscriber);
    this.onChange(name);
    this.#names.set(subscriber, (this.#names.get(subscriber) ?? new Set<string>()).add(name));
  }

  remove(subscriber: Subscriber, name: string): void {
    const names = this.#names.get(subscriber);
    const audience = this.audiences.get(name);
    if (audience === undefined || !names?.delete(name)) return;
    if (names.size === 0) this.#names.delete(subscriber);
    audience.subscribers.delete(subscriber);
    this.onChange(name);
    if (audience.subscribers.size > 0) return;
    this.audiences.delete(name);
    if (isAboutKeys(name)) this.aboutKeys -= 1;
  }
}

export class Channels {
  readonly shard: Subscriptions;
  readonly named: Subscriptions;
  readonly patterns: Subscriptions;
  matchSteps = 0;

  constructor(onChange?: (kind: SubscriptionKind, name: string) => void) {
    this.shard = new Subscriptions((name) => onChange?.('shard', name));
    this.named = new Subscriptions((name) => onChange?.('named', name));
    this.patterns = new Subscriptions((name) => onChange?.('patterns', name));
  }

  get areKeysWanted(): boolean {
    return this.named.aboutKeys + this.patterns.aboutKeys > 0;
  }

  countOf(subscriber: Subscriber): number {
    return subscriptionKinds.reduce((sum, kind) => sum + this[kind].of(subscriber).size, 0);
  }

  principalChanged(subscriber: Subscriber): void {
    for (const kind of subscriptionKinds) for (const name of this[kind].of(subscriber)) this[kind].onChange(name);
  }

  leave(subscriber: Subscriber): void {
    for (const kind of subscriptionKinds) {
      for (const name of this[kind].of(subscriber)) this[kind].remove(subscriber, name);
    }
  }

  deliver({ channel, message, database, isSharded }: Publication): void {
    this.#send(channel, message, isSharded ? 'shard' : 'plain', (principal) => receives(principal, channel, database));
  }

  /** Delivers a keyspace notification to the subscribers that may read the key. */
  notify(channel: Buffer, message: Uint8Array, id: string, isFor: PrincipalFilter = everyone): void {
    this.#send(channel, message, 'key-event', (principal) => mayUseKey(principal, id) && isFor(principal));
  }

  /**
   * Only patterns that start with `__key` get keyspace events. The events are produced only while someone has a `__key`
   * subscription, so a pattern such as `*` would get them unreliably.
   */
  #send(
    channel: Buffer,
    message: Uint8Array,
    type: 'plain' | 'shard' | 'key-event',
    isFor: (principal: Principal) => boolean,
  ): void {
    const sizeBytes = OVERHEAD_BYTES + channel.length + message.length;
    const pushTo = ({ subscribers }: Audience, push: Push): void => {
      for (const subscriber of subscribers) {
        const { principal } = subscriber;
        if (principal === undefined || !hasAccess(principal, 'read') || !isFor(principal)) continue;
        if (type !== 'key-event' || subscriber.proxied === undefined) subscriber.push(push, sizeBytes);
      }
    };
    const named = (type === 'shard' ? this.shard : this.named).audiences.get(channel.toString('latin1'));
    if (named !== undefined) pushTo(named, new Push([[type === 'shard' ? 'smessage' : 'message', channel, message]]));
    if (type === 'shard') return;
    let [steps, totalSteps, costliestSteps] = [0, 0, 0];
    let costliest: Audience | undefined;
    const spend = (count: number): void => {
      steps += count;
    };
    for (const [pattern, audience] of this.patterns.audiences) {
      if (type === 'key-event' && !isAboutKeys(pattern)) continue;
      steps = 0;
      if (matches(audience.bytes, channel, spend))
        pushTo(audience, new Push([['pmessage', audience.bytes, channel, message]]));
      if (steps > costliestSteps) [costliest, costliestSteps] = [audience, steps];
      totalSteps += steps;
      this.matchSteps += steps;
      if (totalSteps <= STEPS_MAX) continue;
      // Matching took too long, and would block the node again for each similar message. Disconnect the subscribers of
      // the costliest pattern.
      for (const subscriber of [...(costliest?.subscribers ?? [])]) {
        this.leave(subscriber);
        subscriber.destroy();
      }
      [totalSteps, costliestSteps] = [0, 0];
    }
  }

  /** Disconnects keyspace subscribers, which is the only way to tell Redis clients that they missed messages. */
  dropListenersOfKeys(isFor: PrincipalFilter = everyone): void {
    for (const [name, { subscribers }] of [...this.named.audiences, ...this.patterns.audiences]) {
      for (const subscriber of isAboutKeys(name) ? subscribers : []) {
        const { principal, proxied } = subscriber;
        if (proxied === undefined && (principal === undefined || isFor(principal))) subscriber.destroy();
      }
    }
  }
}

export function receives(principal: Pick<Principal, 'scope'>, channel: Buffer, database: number | null): boolean {
  return principal.scope === undefined || (principal.scope.db === database && mayUseChannel(principal, channel));
}
