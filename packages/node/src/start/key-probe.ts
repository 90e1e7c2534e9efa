import type { NodeRecord } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import type { Platform } from '../platform.ts';
import { isUnsupported, withStream } from '../rpc/client.ts';
import { isMatch, probeProtocol, serveProbe } from '../rpc/probe.ts';

const protocol = probeProtocol('/holdfast/process/2');

/**
 * Detects another process that holds this node's private key. The probe dials an address, and identifies itself with a
 * throwaway key. A responder with this node's key may be this very process, since several addresses can lead to it. So
 * each process has a random ID, and the probe asks whether the responder's ID equals ours.
 */
export class KeyProbe {
  readonly #platform: Platform;
  readonly #processId: string;
  readonly #peerId: string;

  constructor(platform: Platform, peerId: string) {
    this.#platform = platform;
    this.#processId = Buffer.from(platform.randomBytes(16)).toString('hex');
    this.#peerId = peerId;
  }

  /** Must be called as soon as this process listens. Until then, a probe would mistake it for another process. */
  serveOn(host: Host): void {
    serveProbe({ host, clock: this.#platform.clock }, protocol, this.#processId);
  }

  readonly hasSameKey = async (address: string): Promise<boolean> => {
    const { clock, createHost } = this.#platform;
    const prober = await createHost({});
    try {
      const target = { address, peerId: this.#peerId };
      return !(await withStream({ host: prober, clock }, protocol, target, (stream) =>
        isMatch(stream, this.#processId),
      ));
    } catch (error) {
      // A responder with our key but without this protocol must be another process.
      return isUnsupported(error);
    } finally {
      await prober.close();
    }
  };
}

/** This node's last advertised address, and the one in the member list. They differ until a change is committed. */
export function previousAddresses(record: NodeRecord | undefined): string[] {
  if (record === undefined) return [];
  const last = record.advertise ?? record.listen;
  return [...new Set([last, record.members.find(({ nodeId }) => nodeId === record.nodeId)?.address ?? last])];
}
