import { RequestError } from '@holdfast/protocol';
import type { Connection } from './connection.ts';
import type { Epochs } from './epochs.ts';

/**
 * Keeps a client away from the old cluster after a disaster recovery. The old nodes may still form a quorum, but writes
 * sent to them would never reach the recovered cluster.
 */
export class EpochFence {
  readonly close: () => void;
  readonly #epochs: Epochs;
  /** Every open connection, including the one to the leader and those on trial. */
  readonly #admitted = new Set<Connection>();

  /** @param leave called for an admitted connection whose node turns out to be a former member */
  constructor(epochs: Epochs, leave: (connection: Connection) => void) {
    this.#epochs = epochs;
    this.close = epochs.onIncrease(() => {
      for (const connection of this.#admitted) if (this.#isSuperseded(connection)) leave(connection);
    });
  }

  /** @throws {RequestError} NOT_READY, after closing the connection, if its node is a former member */
  admit(connection: Connection): void {
    if (this.#isSuperseded(connection)) {
      void connection.close();
      // NOT_READY makes the client retry, because the recovered cluster's nodes may only be down for a restart.
      const problem = `${connection.address} belongs to a cluster that a recovery has superseded; stop that node`;
      throw new RequestError({ code: 'NOT_READY', problem });
    }
    this.#epochs.observe(connection.welcome.clusterId, epochOf(connection));
    for (const earlier of this.#admitted) if (earlier.hasEnded) this.#admitted.delete(earlier);
    this.#admitted.add(connection);
  }

  #isSuperseded(connection: Connection): boolean {
    return epochOf(connection) < this.#epochs.of(connection.welcome.clusterId);
  }
}

function epochOf({ welcome }: Connection): number {
  return Number(welcome.extensions.epoch ?? 0);
}
