import type { Logger } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import type { NodeDescriptor } from '../status/node-descriptors.ts';

/**
 * The members that came back with version 0.1.0. Its handshake equals that of 0.2.0, so it is recognized by its gossip,
 * about a second later. The Raft messages that it exchanges until then are those of every release.
 */
export class OutdatedPeers {
  readonly #bootCounters = new Map<NodeId, number>();
  readonly #log: Logger;
  readonly #disconnect: (nodeId: NodeId) => void;

  constructor(log: Logger, disconnect: (nodeId: NodeId) => void) {
    this.#log = log;
    this.#disconnect = disconnect;
  }

  /** A later start of the member is not outdated until it shows so. */
  has(nodeId: NodeId, bootCounter: number): boolean {
    return this.#bootCounters.get(nodeId) === bootCounter;
  }

  note({ nodeId, name, address, version, bootCounter }: NodeDescriptor): void {
    if (version !== '0.1.0' || this.has(nodeId, bootCounter)) return;
    this.#bootCounters.set(nodeId, bootCounter);
    this.#log('warn', `refused member ${name} (${address}), which runs version 0.1.0: restart it with this release`);
    this.#disconnect(nodeId);
  }
}
