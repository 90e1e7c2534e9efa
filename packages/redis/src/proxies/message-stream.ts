import type { BufferHolder, Principal, RequestService } from '@holdfast/frontend';
import { invalid, type MessagePage, type ProxyMessage, type ProxySubscription } from '@holdfast/protocol';
import { checkPattern } from '../commands/glob.ts';
import type { Channels, Subscriber, SubscriptionKind } from '../messages/channels.ts';
import { channelBytesMax } from '../protocol/limits.ts';
import type { Push } from '../protocol/reply.ts';

/** Beyond this, the oldest messages are dropped. A Redis subscriber that is so far behind loses its connection. */
const waitingBytesMax = 32 * 1_048_576;
const subscriptionBytesMax = 64 * 1_048_576;
/** A page ends after this many bytes. */
const pageBytes = 1_048_576;
/** What a message or a subscription takes in memory besides its bytes, about. */
const overheadBytes = 512;
/** A proxy has no more connections than this. */
const countMax = 10_000;

interface ProxiedSubscriber extends Subscriber {
  proxied: number;
}

/**
 * The subscriptions that a proxy has on one native connection, and the messages that wait for its next request. Messages
 * are numbered, so that the proxy notices those that it has missed. `Channels` authorizes each message as it does for any
 * subscriber.
 */
export class MessageStream implements BufferHolder {
  readonly listener = 'native';
  readonly id: number;
  readonly address: string;
  isClosed = false;
  readonly #principal: Principal;
  readonly #channels: Channels;
  readonly #requests: RequestService;
  readonly #subscribers = new Map<string, ProxiedSubscriber>();
  #subscriptionBytes = 0;
  #waiting: ProxyMessage[] = [];
  #waitingBytes = 0;
  /** The number of the first waiting message. */
  #first = 0;
  #wake: (() => void) | undefined;

  constructor(id: number, principal: Principal, channels: Channels, requests: RequestService) {
    this.id = id;
    this.address = principal.address;
    this.#principal = principal;
    this.#channels = channels;
    this.#requests = requests;
    requests.resources.memory.addClient(this);
  }

  get bufferBytes(): number {
    return this.#subscriptionBytes + this.#waitingBytes;
  }

  /** @throws {RequestError} VALIDATION @throws {ReplyError} for a pattern that is too costly */
  update({ kind, name: given, count }: ProxySubscription): void {
    const bytes = Buffer.from(given);
    const name = bytes.toString('latin1');
    const key = `${kind} ${name}`;
    let subscriber = this.#subscribers.get(key);
    const sizeBytes = overheadBytes + 3 * bytes.length;
    if (count <= 0) {
      if (subscriber === undefined) return;
      this.#channels[kind].remove(subscriber, name);
      this.#subscribers.delete(key);
      this.#subscriptionBytes -= sizeBytes;
      return;
    }
    if (subscriber === undefined) {
      if (bytes.length > channelBytesMax || this.#subscriptionBytes + sizeBytes > subscriptionBytesMax)
        throw invalid('the subscriptions of this connection exceed their limits', 'use fewer or shorter channels');
      if (kind === 'patterns') checkPattern(bytes);
      subscriber = this.#newSubscriber(kind, bytes);
      this.#subscribers.set(key, subscriber);
      this.#subscriptionBytes += sizeBytes;
    }
    subscriber.proxied = Math.min(count, countMax);
    this.#channels[kind].add(subscriber, name);
  }

  /** Resolves with the next messages, or without any after `waitMs`. A second call ends the wait of the first. */
  async receive(waitMs: number): Promise<MessagePage> {
    this.#wake?.();
    if (this.#waiting.length === 0) {
      await new Promise<void>((resolve) => {
        const timer = this.#requests.clock.after(waitMs, resolve);
        this.#wake = () => {
          this.#wake = undefined;
          timer.cancel();
          resolve();
        };
      });
    }
    return { first: this.isClosed ? null : this.#first, messages: this.#take(pageBytes) };
  }

  destroy(): void {
    this.isClosed = true;
    this.#requests.resources.memory.removeClient(this);
    for (const subscriber of this.#subscribers.values()) this.#channels.leave(subscriber);
    this.#subscribers.clear();
    this.#waiting = [];
    this.#wake?.();
  }

  #newSubscriber(kind: SubscriptionKind, name: Buffer): ProxiedSubscriber {
    return {
      principal: this.#principal,
      proxied: 0,
      push: ({ messages: [parts = []] }: Push) => {
        const [channel, message] = parts.slice(-2) as [Uint8Array, Uint8Array];
        this.#add({ kind, name, channel, message });
      },
      destroy: () => this.#add({ kind, name, channel: name, message: null }),
    };
  }

  #add(message: ProxyMessage): void {
    if (this.#waitingBytes > waitingBytesMax) this.#take(pageBytes);
    this.#waiting.push(message);
    this.#waitingBytes += bytesOf(message);
    this.#wake?.();
    this.#requests.resources.memory.allocated(bytesOf(message));
  }

  /** Removes the oldest messages, until they have this size. */
  #take(sizeBytes: number): ProxyMessage[] {
    const leftBytes = this.#waitingBytes - sizeBytes;
    let count = 0;
    for (const message of this.#waiting) {
      if (this.#waitingBytes <= leftBytes) break;
      this.#waitingBytes -= bytesOf(message);
      count += 1;
    }
    this.#first += count;
    return this.#waiting.splice(0, count);
  }
}

function bytesOf({ name, channel, message }: ProxyMessage): number {
  return overheadBytes + name.length + channel.length + (message?.length ?? 0);
}
