import type { Failure, Session } from '@holdfast/protocol';
import type { ReplyTarget } from '../subject.ts';
import type { Loaded } from './keyspace.ts';
import { sessionOf } from './reading.ts';

/** One key, read by this node: most of what is asked. Nothing is made for it but this. */
export class PlainRead implements ReplyTarget {
  readonly #found: (loaded: Loaded | null) => void;
  readonly #failed: () => void;

  /** @param failed this node cannot tell now */
  constructor(found: (loaded: Loaded | null) => void, failed: () => void) {
    this.#found = found;
    this.#failed = failed;
  }

  reply(_: number, __: string, answer: object): void {
    this.#found(sessionOf(answer as Session));
  }

  fail(_: number, { code }: Failure): void {
    if (code === 'NOT_FOUND') this.#found(null);
    else this.#failed();
  }
}
