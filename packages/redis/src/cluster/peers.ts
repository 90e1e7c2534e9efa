import type { Clock } from '@holdfast/base';
import { decodeArray, encodeArray, Fields, type Packed } from '@holdfast/protocol';
import { Peer } from './peer.ts';

/** Carries requests about scripts, SCAN cursors and subscriptions to other nodes. */
export interface PeerTransport {
  readonly clock: Clock;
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

export function fieldsOf(body: Uint8Array): Fields {
  const what = 'a Redis message of a peer';
  return new Fields(decodeArray(body, what), what);
}

/** Sends requests to the other nodes. `find` and `broadcast` do not wait for an unresponsive (silent) peer. */
export class Peers {
  readonly #transport: PeerTransport;
  readonly #peers = new Map<number, Peer>();

  constructor(transport: PeerTransport) {
    this.#transport = transport;
  }

  get reachable(): readonly number[] {
    return this.#transport.reachable();
  }

  of(nodeId: number): Peer {
    const transport = this.#transport;
    const peer = this.#peers.get(nodeId) ?? new Peer(transport.clock, (body) => transport.request(nodeId, body));
    this.#peers.set(nodeId, peer);
    return peer;
  }

  forget(nodeId: number): void {
    this.#peers.delete(nodeId);
  }

  /** Resolves to undefined if the peer did not respond. */
  request(nodeId: number, request: Request): Promise<Fields | undefined> {
    return this.of(nodeId)
      .request(encodeArray(request))
      .then(fieldsOf)
      .catch(() => undefined);
  }

  /** Resolves to the first non-empty response that `suffices`, or to undefined if there is none. */
  find(request: Request, suffices = (_response: Fields): boolean => true): Promise<Fields | undefined> {
    return new Promise((resolve, reject) => {
      const search = async (nodeId: number): Promise<void> => {
        const peer = this.of(nodeId);
        const response = peer.isSilent ? undefined : await peer.unlessSilent(this.request(nodeId, request));
        if (response?.left && suffices(response)) resolve(response);
      };
      Promise.all(this.reachable.map(search)).then(() => resolve(undefined), reject);
    });
  }

  /** Sends to all reachable peers. An unresponsive peer may only be busy, so it gets the request, but is not awaited. */
  async broadcast(request: Request): Promise<void> {
    await Promise.all(this.reachable.map((nodeId) => this.of(nodeId).unlessSilent(this.request(nodeId, request))));
  }
}
