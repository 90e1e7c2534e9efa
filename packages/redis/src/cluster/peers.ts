import { decodeArray, encodeArray, Fields, type Packed } from '@holdfast/protocol';

/** Carries requests to the `SharedState` of other nodes. */
export interface PeerTransport {
  /** The connected members. */
  readonly reachable: () => readonly number[];
  /** Rejects after a short timeout. */
  readonly request: (nodeId: number, body: Uint8Array) => Promise<Uint8Array>;
}

export const requestKinds = [
  'get-script',
  'has-scripts',
  'load-script',
  'flush-scripts',
  'cursor',
  'subscriptions',
] as const;
export type RequestKind = (typeof requestKinds)[number];
export type Request = readonly [RequestKind, ...Packed[]];

/** Clients must not exhaust the streams that members need for other queries. */
const broadcastsMax = 4;

export function fieldsOf(body: Uint8Array): Fields {
  const what = 'a Redis message of a peer';
  return new Fields(decodeArray(body, what), what);
}

export class Peers {
  readonly #transport: PeerTransport;
  readonly #waiting: (() => void)[] = [];
  #broadcasts = 0;

  constructor(transport: PeerTransport) {
    this.#transport = transport;
  }

  get reachable(): readonly number[] {
    return this.#transport.reachable();
  }

  /** Undefined if the peer did not answer. */
  ask(nodeId: number, request: Request): Promise<Fields | undefined> {
    return this.#transport
      .request(nodeId, encodeArray(request))
      .then(fieldsOf)
      .catch(() => undefined);
  }

  /** The answers that are not empty. */
  async askAll(request: Request): Promise<Fields[]> {
    if (this.#broadcasts++ >= broadcastsMax) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      const answers = await Promise.all(this.reachable.map((nodeId) => this.ask(nodeId, request)));
      return answers.flatMap((answer) => (answer?.left ? [answer] : []));
    } finally {
      this.#broadcasts -= 1;
      this.#waiting.shift()?.();
    }
  }
}
