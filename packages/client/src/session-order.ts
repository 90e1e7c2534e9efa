import { PassingMap } from '@holdfast/base';
import type { OpenRequest } from './open-request.ts';

/**
 * Keeps writes on one session in the order they were asked for: the next is sent when the one before has its answer.
 * Otherwise two of them in one batch of retries could be carried out the wrong way round. A read of a session waits for the
 * writes asked for before it, so that it sees them; nothing waits for a read.
 */
export class SessionOrder {
  /** Per session the open writes, the first of them at work. A lone one, the usual case, stands without a list. */
  readonly #writes = new PassingMap<string, OpenRequest | OpenRequest[]>();
  /** Reads by the last write before them: when that ends first, they wait for the one before it. */
  readonly #reads = new Map<OpenRequest, OpenRequest[]>();

  /** Takes a request in; whether it may be sent at once. A read is of one session. */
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

  /** Lets a settled write go, wherever it stands; hands over those that may be sent now. */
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
