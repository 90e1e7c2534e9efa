import type { Requester } from '@holdfast/frontend';
import { type Failure, type ReplyTarget, RequestError, type Session, type SessionMetadata } from '@holdfast/protocol';
import type { Loaded } from './keyspace.ts';

/** Elections end within it. */
export const timeoutMs = 3_000;
const retryMs = 100;

/** Some keys as they are at one moment. If this node cannot read one of them, it reads all again. */
export class Reading implements ReplyTarget {
  readonly #ids: readonly string[];
  readonly #withData: boolean;
  readonly #isStale: boolean;
  readonly #found: (Loaded | null)[] = [];
  #left: number;
  #failure: Failure | undefined;
  #settle: (() => void) | undefined;

  /** @param isStale what this node has will do, for now */
  constructor(ids: readonly string[], withData: boolean, isStale: boolean) {
    this.#ids = ids;
    this.#withData = withData;
    this.#isStale = isStale;
    this.#left = ids.length;
  }

  /** In the order of the ids; null: there is no such key. What this node has needs no waiting. */
  begin(requester: Requester, leftMs = timeoutMs): readonly (Loaded | null)[] | Promise<readonly (Loaded | null)[]> {
    const { service, principal } = requester;
    const untilMs = service.clock.monotonicMs() + leftMs;
    const type = this.#withData ? 'get' : 'meta';
    for (const [i, id] of this.#ids.entries()) {
      // The replica answers the queries of one group from one state.
      const query = { type, id, stale: this.#isStale, group: this } as const;
      service.submitQuery(principal, query, leftMs, this, i);
    }
    if (this.#left === 0 && this.#failure === undefined) return this.#found;
    return new Promise((resolve, reject) => {
      this.#settle = () => {
        const nextMs = untilMs - service.clock.monotonicMs() - retryMs;
        if (this.#failure === undefined) resolve(this.#found);
        else if (isOfNode(this.#failure) && nextMs > 0) {
          const again = new Reading(this.#ids, this.#withData, this.#isStale);
          service.clock.after(retryMs, () => resolve(again.begin(requester, nextMs)));
        } else reject(new RequestError(this.#failure));
      };
      if (this.#left === 0) this.#settle();
    });
  }

  reply(number: number, _: string, answer: object): void {
    if (this.#withData) this.#set(number, sessionOf(answer as Session));
    else this.#set(number, { metadata: answer as SessionMetadata, data: undefined });
  }

  fail(number: number, failure: Failure): void {
    if (failure.code !== 'NOT_FOUND') this.#failure ??= failure;
    this.#set(number, null);
  }

  #set(number: number, loaded: Loaded | null): void {
    this.#found[number] = loaded;
    this.#left -= 1;
    if (this.#left === 0) this.#settle?.();
  }
}

/** The node may use its memory for something else later. Small copies share a piece of memory, which costs least. */
function sessionOf({ metadata, data }: Session): Loaded {
  return { metadata, data: Buffer.from(data) };
}

/** This node may be able to answer a little later. */
function isOfNode({ code }: Failure): boolean {
  return code === 'NOT_READY' || code === 'OVERLOADED';
}
