import type { ClientApi } from '@holdfast/client';
import { type Failure, type Guard, limits, RequestError, type Session, type SessionMetadata } from '@holdfast/protocol';
import type { ReplyTarget, Subject } from '../subject.ts';
import type { Loaded } from './keyspace.ts';

/** Elections end within it. */
export const timeoutMs = 3_000;
const remoteAttemptsMax = 5;

/**
 * Some keys as they are at one moment. This node looks them up itself. While it cannot, as when its engine is built anew, a
 * client asks the others.
 */
export class Reading implements ReplyTarget {
  readonly #ids: readonly string[];
  readonly #withData: boolean;
  readonly #isStale: boolean;
  readonly #clients: () => ClientApi;
  readonly #found: (Loaded | null)[] = [];
  #left: number;
  #failure: Failure | undefined;
  #settle: (() => void) | undefined;

  /** @param isStale what this node has will do, for now */
  constructor(ids: readonly string[], withData: boolean, isStale: boolean, clients: () => ClientApi) {
    this.#ids = ids;
    this.#withData = withData;
    this.#isStale = isStale;
    this.#clients = clients;
    this.#left = ids.length;
  }

  /** In the order of the ids; null: there is no such key. What this node has needs no waiting. */
  begin(node: Pick<Subject, 'submitQuery'>): readonly (Loaded | null)[] | Promise<readonly (Loaded | null)[]> {
    const type = this.#withData ? 'get' : 'meta';
    for (const [i, id] of this.#ids.entries()) {
      // The replica answers the queries of one group from one state.
      const query = { type, id, stale: this.#isStale, group: this } as const;
      node.submitQuery(query, timeoutMs, this, i);
    }
    if (this.#left === 0 && this.#failure === undefined) return this.#found;
    return new Promise((resolve, reject) => {
      this.#settle = () => {
        if (this.#failure === undefined) resolve(this.#found);
        else if (isOfNode(this.#failure)) this.#askOthers(this.#failure).then(resolve, reject);
        else reject(new RequestError(this.#failure));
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

  /** Other nodes answer key by key. A transaction of guards alone confirms that the answers form one state. */
  async #askOthers(localFailure: Failure): Promise<readonly (Loaded | null)[]> {
    const client = this.#clients();
    const ids = this.#ids;
    for (let attempt = 0; attempt < remoteAttemptsMax && ids.length <= limits.txnOperationsMax; attempt += 1) {
      const sessions = await Promise.all(ids.map(async (id) => (await client.getRaw(id)) ?? null));
      if (ids.length === 1 || this.#isStale) return sessions;
      const guards = ids.map((id, i): Guard => {
        const revision = sessions[i]?.metadata.revision;
        return revision === undefined ? { type: 'absent', id } : { type: 'revision', id, revision };
      });
      const { succeeded } = await client.execute<'txn'>({ type: 'txn', guards, thenDo: [], elseDo: [] });
      if (succeeded) return sessions;
    }
    throw new RequestError(localFailure);
  }
}

/** The node may use its memory for something else later. Small copies share a piece of memory, which costs least. */
function sessionOf({ metadata, data }: Session): Loaded {
  return { metadata, data: Buffer.from(data) };
}

/** Others may be able to answer, or this node a little later. */
export function isOfNode({ code }: Failure): boolean {
  return code === 'NOT_READY' || code === 'OVERLOADED';
}
