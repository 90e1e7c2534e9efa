import { type ProxyPublication, RequestError, transferMs } from '@holdfast/protocol';
import type { ProxyContext } from './context.ts';
import type { Upstream } from './upstream.ts';

/** A batch of this size plus the largest possible message still fits into one request. */
const BATCH_BYTES = 262_144;
const OVERHEAD_BYTES = 256;
/**
 * With this many bytes waiting, messages from scripts and transactions are refused. Any other message counts toward its
 * connection's limit on pending input instead.
 */
const UNAWAITED_BYTES_MAX = 64 * 1_048_576;

interface PublisherPorts extends ProxyContext {
  /**
   * Pending while a new subscription of this token is on its way to a node. Batches wait for it, so that the new
   * subscriber receives them.
   */
  subscribing(): Promise<void> | undefined;
}

interface Batch {
  readonly messages: ProxyPublication[];
  sizeBytes: number;
  /** When the last message was added. */
  atMs: number;
  readonly receivers: Promise<readonly number[]>;
}

/**
 * Publishes the pub/sub messages of one token. They are numbered, so nodes can drop duplicates when a batch is resent.
 * One batch is in flight at a time, which keeps their order.
 */
export class MessagePublisher {
  /** Resolves when the messages so far are confirmed, or have failed. */
  flushed: Promise<unknown> = Promise.resolve();
  readonly #upstream: Upstream;
  readonly #ports: PublisherPorts;
  readonly #id: Uint8Array;
  #nextNumber = 1;
  /** The batch that takes new messages. */
  #open: Batch | undefined;
  #waitingBytes = 0;

  constructor(upstream: Upstream, ports: PublisherPorts) {
    this.#upstream = upstream;
    this.#ports = ports;
    this.#id = ports.platform.randomBytes(12);
  }

  /** Resolves to the number of receivers. @throws {RequestError} */
  async publish(publication: ProxyPublication, isAwaited: boolean): Promise<number> {
    if (!isAwaited && this.#waitingBytes > UNAWAITED_BYTES_MAX)
      throw new RequestError({ code: 'OVERLOADED', problem: 'too many messages are waiting for a node' });
    if (this.#open === undefined || this.#open.sizeBytes > BATCH_BYTES) this.#open = this.#newBatch();
    const batch = this.#open;
    const sizeBytes = OVERHEAD_BYTES + publication.channel.length + publication.message.length;
    batch.sizeBytes += sizeBytes;
    batch.atMs = this.#ports.clock.monotonicMs();
    this.#waitingBytes += sizeBytes;
    const at = batch.messages.push(publication) - 1;
    return (await batch.receivers)[at] ?? 0;
  }

  #newBatch(): Batch {
    const batch: Batch = { messages: [], sizeBytes: 0, atMs: 0, receivers: this.flushed.then(() => this.#send(batch)) };
    const release = (): void => {
      this.#waitingBytes -= batch.sizeBytes;
    };
    this.flushed = batch.receivers.then(release, release);
    return batch;
  }

  async #send(batch: Batch): Promise<readonly number[]> {
    if (this.#open === batch) this.#open = undefined;
    await this.#ports.subscribing();
    const upstream = this.#upstream;
    const { messages, atMs } = batch;
    const first = this.#nextNumber;
    this.#nextNumber += messages.length;
    const timeoutMs = atMs + upstream.timeoutMs + transferMs(batch.sizeBytes) - this.#ports.clock.monotonicMs();
    if (timeoutMs < 1) throw new RequestError({ code: 'TIMEOUT', timeoutMs: upstream.timeoutMs });
    const query = { type: 'redis-publish-batch', publisher: this.#id, first, messages } as const;
    return (await upstream.request(query, { timeoutMs })).receivers;
  }
}
