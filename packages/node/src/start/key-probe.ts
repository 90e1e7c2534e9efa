import { randomUUID } from 'node:crypto';
import type { NodeRecord } from '@holdfast/storage';
import { createHost, type Host, TransportError } from '@holdfast/transport';
import { withTimeout } from '@holdfast/transport/timers';

/** Delays a start only if the node's previous address drops packets. */
const TIMEOUT_MS = 3_000;

/**
 * Finds another process that holds this node's key. It dials under a throwaway key and requests a protocol that only
 * this process serves. A peer that authenticates with our key and rejects that protocol is another process, whichever
 * release it runs and however many addresses lead to this one.
 */
export class KeyProbe {
  readonly #protocol = `/holdfast/process/${randomUUID()}`;
  readonly #peerId: string;

  constructor(peerId: string) {
    this.#peerId = peerId;
  }

  /** Must be called as soon as this process listens. */
  answerOn(host: Host): void {
    host.handle(this.#protocol, (channel) => void channel.close());
  }

  readonly hasSameKey = async (address: string): Promise<boolean> => {
    const prober = await createHost({});
    try {
      await prober.dial(address, this.#protocol, { peerId: this.#peerId, signal: withTimeout(undefined, TIMEOUT_MS) });
      return false;
    } catch (error) {
      return error instanceof TransportError && error.code === 'PROTOCOL_NOT_SUPPORTED';
    } finally {
      await prober.close();
    }
  };
}

/** Where the node of this directory ran last, and where the cluster knew it: they differ until a move is committed. */
export function previousAddresses(record: NodeRecord | undefined): string[] {
  if (record === undefined) return [];
  const last = record.advertise ?? record.listen;
  return [...new Set([last, record.members.find(({ nodeId }) => nodeId === record.nodeId)?.address ?? last])];
}
