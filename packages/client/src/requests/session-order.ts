import { TransientMap } from '@holdfast/base';
import type { OpenRequest } from './open-request.ts';

/**
 * Keeps writes to one session in submission order, even across retries, by sending each only after the previous one has
 * ended. A read waits for earlier writes to its session, so that it sees them. Nothing waits for a read.
 */
export class SessionOrder {
  /** The open writes of each session, oldest first. A single write, the usual case, is stored without an array. */
  readonly #writes = new TransientMap<string, OpenRequest | OpenRequest[]>();
  /**
   * Waiting reads, keyed by the write that they wait for. If it settles while the session's previous write is still
   * open, they wait for that one.
   */
  readonly #reads = new Map<OpenRequest, OpenRequest[]>();

  /** Registers a request, and returns whether it may be sent at once. A read names at most one session. */
  enter(request: OpenRequest): boolean {
    for (const id of request.ids) {
      const ahead = this.#writes.get(id);
      const last = Array.isArray(ahead) ? ahead.at(-1) : ahead;
      if (!request.isWrite) {
        if (last !== undefined) this.#waitFor(last, [request]);
      } else if (ahead === undefined) this.#writes.set(id, request);
      // A command may name a session twice; it does not wait for itself.
      else if (last !== request) {
        if (Array.isArray(ahead)) ahead.push(request);
        else this.#writes.set(id, [ahead, request]);
        request.blockers++;
      }
    }
    return request.blockers === 0;
  }

  #waitFor(write: OpenRequest, reads: readonly OpenRequest[]): void {
    const waiting = this.#reads.get(write);
    if (waiting === undefined) this.#reads.set(write, [...reads]);
    else for (const read of reads) waiting.push(read);
    for (const read of reads) read.blockers = 1;
  }

  /** Removes a settled write from any position, and calls `release` for each request that this unblocks. */
  leave(request: OpenRequest, release: (next: OpenRequest) => void): void {
    let reads = this.#reads.get(request) ?? [];
    if (reads.length > 0) this.#reads.delete(request);
    for (const id of request.ids) {
      const writes = this.#writes.get(id);
      if (writes === request) {
        this.#writes.delete(id);
      } else if (Array.isArray(writes)) {
        const at = writes.indexOf(request);
        if (at < 0) continue;
        const before = writes[at - 1];
        writes.splice(at, 1);
        const [first] = writes;
        if (first === undefined) this.#writes.delete(id);
        else if (before === undefined) {
          if (--first.blockers === 0) release(first);
        } else if (reads.length > 0) {
          this.#waitFor(
            before,
            reads.filter(({ ids }) => ids.includes(id)),
          );
          reads = reads.filter(({ ids }) => !ids.includes(id));
        }
      }
    }
    for (const read of reads) {
      read.blockers = 0;
      if (!read.settled) release(read);
    }
  }
}
