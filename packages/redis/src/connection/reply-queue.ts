import type { Reply } from '../protocol/reply.ts';
import type { ProtocolVersion } from '../protocol/reply-writer.ts';

/** The position of a reply among the others. */
export interface Slot {
  reply: Reply | undefined;
  version: ProtocolVersion;
  /** Of the request, or of a message. */
  readonly sizeBytes: number;
}

/** Keeps the replies of one connection in the order of their requests. */
export class ReplyQueue {
  /** Of the requests and messages in the queue. */
  sizeBytes = 0;
  #slots: Slot[] = [];
  readonly #onReady: () => void;

  /** @param onReady the first reply can be sent */
  constructor(onReady: () => void) {
    this.#onReady = onReady;
  }

  get length(): number {
    return this.#slots.length;
  }

  /** Reserves the position of a reply that comes later. */
  open(version: ProtocolVersion, sizeBytes: number): Slot {
    const slot: Slot = { reply: undefined, version, sizeBytes };
    this.sizeBytes += sizeBytes;
    this.#slots.push(slot);
    return slot;
  }

  settle(slot: Slot, reply: Reply): void {
    slot.reply = reply;
    if (this.#slots[0] === slot) this.#onReady();
  }

  add(reply: Reply, version: ProtocolVersion, sizeBytes = 0): void {
    this.settle(this.open(version, sizeBytes), reply);
  }

  /** Removes the replies that no missing one precedes. */
  drain(send: (reply: Reply, version: ProtocolVersion) => void): void {
    let count = 0;
    for (const { reply, version, sizeBytes } of this.#slots) {
      if (reply === undefined) break;
      this.sizeBytes -= sizeBytes;
      send(reply, version);
      count += 1;
    }
    if (count === this.#slots.length) this.#slots = [];
    else if (count > 0) this.#slots.splice(0, count);
  }

  clear(): void {
    this.#slots = [];
    this.sizeBytes = 0;
  }
}
