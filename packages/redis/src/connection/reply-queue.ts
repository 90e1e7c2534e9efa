import type { MemoryBudget } from '@holdfast/frontend';
import { isError, type Reply } from '../protocol/reply.ts';
import { replyBytes } from '../protocol/reply-size.ts';
import type { ProtocolVersion } from '../protocol/reply-writer.ts';
import { isOutage, pushesIn, ReplyMode } from './reply-mode.ts';

/** The position of a reply among the others. */
export interface Slot {
  reply: Reply | undefined;
  version: ProtocolVersion;
  readonly requestBytes: number;
  /** As `ReplyMode` had them for the slot's request. */
  readonly isSuppressed: boolean;
  readonly closesIfRefused: boolean;
  replyBytes: number;
  onSent: (() => void) | undefined;
  /** Tested once the earlier replies have been sent. Whoever makes it true must schedule a flush. */
  condition: (() => boolean) | undefined;
}

/** Keeps the replies of one connection in the order of their requests. */
export class ReplyQueue {
  /** Applies to a slot when it is opened, so a request must open its slot before the next request is read. */
  readonly mode = new ReplyMode();
  /** A suppressed reply has reported an outage. No later reply is sent, and the connection must close. */
  hasHiddenOutage = false;
  /** The size of the requests whose replies have not been sent. */
  requestBytes = 0;
  /** The size of the queued replies and messages. */
  replyBytes = 0;
  #slots: Slot[] = [];
  readonly #onReady: () => void;
  readonly #close: () => void;
  readonly #memory: MemoryBudget;

  /**
   * @param onReady called when the first reply can be sent
   * @param close must close the connection after the pending replies, and read no further request
   */
  constructor(memory: MemoryBudget, onReady: () => void, close = (): void => {}) {
    this.#close = close;
    this.#memory = memory;
    this.#onReady = onReady;
  }

  get length(): number {
    return this.#slots.length;
  }

  /** Reserves the position of a reply that comes later. */
  open(version: ProtocolVersion, requestBytes: number): Slot {
    const slot: Slot = {
      reply: undefined,
      version,
      requestBytes,
      isSuppressed: this.mode.isSuppressed,
      closesIfRefused: this.mode.closesIfRefused,
      replyBytes: 0,
      onSent: undefined,
      condition: undefined,
    };
    this.requestBytes += requestBytes;
    this.#slots.push(slot);
    return slot;
  }

  /** Fills a slot. If that exceeds the memory budget, the connection may be closed during this call. */
  settle(slot: Slot, reply: Reply, sizeBytes = replyBytes(reply)): void {
    slot.reply = reply;
    slot.replyBytes = sizeBytes;
    this.replyBytes += sizeBytes;
    if (slot.closesIfRefused && isError(reply)) this.#close();
    if (this.#slots[0] === slot) this.#onReady();
    this.#memory.allocated(sizeBytes);
  }

  add(reply: Reply, version: ProtocolVersion, sizeBytes?: number): void {
    this.settle(this.open(version, 0), reply, sizeBytes);
  }

  /** Queues a push message ahead of the replies that are not ready. */
  addAhead(message: Reply, version: ProtocolVersion, sizeBytes: number): void {
    const slot = this.open(version, 0);
    const at = this.#slots.findIndex(({ reply, condition }) => reply === undefined || condition !== undefined);
    this.#slots.pop();
    this.#slots.splice(at, 0, slot);
    this.settle(slot, message, sizeBytes);
  }

  /** Calls back when the reply that was opened last has been sent. */
  afterLast(onSent: () => void): void {
    const slot = this.#slots.at(-1);
    if (slot !== undefined) slot.onSent = onSent;
  }

  /** Sends and removes replies, up to the first that is not ready. */
  drain(send: (reply: Reply, version: ProtocolVersion) => void): void {
    let count = 0;
    for (const { reply, version, requestBytes, replyBytes, isSuppressed, onSent, condition } of this.#slots) {
      if (reply === undefined || condition?.() === false) break;
      this.requestBytes -= requestBytes;
      this.replyBytes -= replyBytes;
      if (isSuppressed || this.hasHiddenOutage) {
        for (const push of pushesIn(reply)) send(push, version);
        this.hasHiddenOutage ||= isOutage(reply);
      } else send(reply, version);
      onSent?.();
      count += 1;
    }
    if (count === this.#slots.length) this.#slots = [];
    else if (count > 0) this.#slots.splice(0, count);
  }

  clear(): void {
    this.#slots = [];
    this.requestBytes = 0;
    this.replyBytes = 0;
  }
}
