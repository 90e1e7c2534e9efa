import type { NodeRecord } from '@holdfast/storage';
import { type Host, TransportError } from '@holdfast/transport';
import type { Platform } from '../platform.ts';
import { withTimeout } from '../rpc/timeout.ts';

/** Delays a start only if the node's previous address drops packets. */
const TIMEOUT_MS = 3_000;

/**
 * Finds another process that holds this node's key. It dials under a throwaway key and requests a protocol that only
 * this process serves. A peer that authenticates with our key and rejects that protocol is another process, whichever
 * release it runs and however many addresses lead to this one.
 */
export class KeyProbe {
  readonly #platform: Platform;
  readonly #protocol: string;
  readonly #peerId: string;

  constructor(platform: Platform, peerId: string) {
    this.#platform = platform;
    this.#protocol = `/holdfast/process/${Buffer.from(platform.randomBytes(16)).toString('hex')}`;
    this.#peerId = peerId;
  }

  /** Must be called as soon as this process listens. */
  answerOn(host: Host): void {
    host.handle(this.#protocol, (channel) => void channel.close());
  }

  readonly hasSameKey = async (address: string): Promise<boolean> => {
    const { clock, createHost } = this.#platform;
    const prober = await createHost({});
    try {
      await withTimeout(clock, TIMEOUT_MS, undefined, (signal) =>
        prober.dial(address, this.#protocol, { peerId: this.#peerId, signal }),
      );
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
