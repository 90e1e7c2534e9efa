import { type Meters, type NodeInfo, parseNodeInfo } from '@holdfast/monitoring';
import type { NodeId } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { PeerQueries } from '../rpc/peer-query.ts';
import type { SeenNode } from './cluster-view.ts';

const POLL_EVERY_MS = 5_000;
const STALE_AFTER_MS = 3 * POLL_EVERY_MS;

export interface PeerInfoPorts {
  readonly clock: Clock;
  readonly meters: Meters;
  readonly queries: Pick<PeerQueries, 'query' | 'handle'>;
}

interface Polled {
  readonly bootCounter: number | undefined;
  dueAtMs: number;
  last?: { readonly info: NodeInfo; readonly atMs: number };
}

/**
 * Polls the other members' `NodeInfo`. It includes security settings, so it is fetched with queries that only members
 * may send, and is not gossiped.
 */
export class PeerInfo {
  readonly #ports: PeerInfoPorts;
  #polled = new Map<NodeId, Polled>();

  constructor(ports: PeerInfoPorts) {
    this.#ports = ports;
    ports.queries.handle('facts', () => ({ json: JSON.stringify(ports.meters.info.current) }));
  }

  of(nodeId: NodeId): NodeInfo | null {
    const last = this.#polled.get(nodeId)?.last;
    return last !== undefined && this.#ports.clock.monotonicMs() - last.atMs <= STALE_AFTER_MS ? last.info : null;
  }

  /** Called every second with the peers that are up. Discards a peer's info if that peer has restarted. */
  poll(peers: readonly SeenNode[]): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const before = this.#polled;
    this.#polled = new Map();
    for (const { member, descriptor } of peers) {
      const bootCounter = descriptor?.bootCounter;
      const known = before.get(member.nodeId);
      const polled = known !== undefined && known.bootCounter === bootCounter ? known : { bootCounter, dueAtMs: nowMs };
      this.#polled.set(member.nodeId, polled);
      if (nowMs >= polled.dueAtMs) void this.#request(member.nodeId, polled);
    }
  }

  async #request(nodeId: NodeId, polled: Polled): Promise<void> {
    const { clock, meters, queries } = this.#ports;
    polled.dueAtMs = clock.monotonicMs() + POLL_EVERY_MS;
    try {
      const { json } = await queries.query(nodeId, { kind: 'facts' });
      polled.last = { info: parseNodeInfo(json), atMs: clock.monotonicMs() };
      meters.offsite.adopt(polled.last.info);
    } catch {
      // The peer is unreachable. The health checks report the missing data.
    }
  }
}
