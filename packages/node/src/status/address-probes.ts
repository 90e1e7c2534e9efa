import type { JudgedNode, Meters } from '@holdfast/monitoring';
import type { NodeId } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { Member } from '../membership/member-directory.ts';
import { dial, isUnsupported } from '../rpc/client.ts';
import { peerQueryProtocol } from '../rpc/peer-query.ts';
import type { SeenNode } from './cluster-view.ts';
import type { ProcessInfo } from './own-metrics.ts';

const HEALTHY_EVERY_MS = 30_000;
const FAILING_EVERY_MS = 5_000;
/** Delays the first probe of a member that is down. After a start, members usually connect within this time. */
const DOWN_FIRST_AFTER_MS = 2_000;
/** An address counts as unreachable after this many failures in a row. One may be just a restart or a lost packet. */
const FAILURES_MIN = 2;

export interface AddressProbesPorts {
  readonly clock: Clock;
  readonly meters: Meters;
  readonly host: Pick<Host, 'dial'>;
  readonly process: ProcessInfo;
}

interface Probe {
  readonly member: Member;
  readonly isUp: boolean;
  dueAtMs: number;
  /** Consecutive failures; undefined before the first result. */
  failures?: number;
  occupant?: JudgedNode['occupant'];
}

/**
 * Checks each member's advertised address. A wrong one can otherwise go unnoticed, because Raft also works over
 * connections that the member opened itself. If a member is down, the probe checks whether it is starting, or a node
 * without its data has taken its address.
 */
export class AddressProbes {
  readonly #ports: AddressProbesPorts;
  #probes = new Map<NodeId, Probe>();

  constructor(ports: AddressProbesPorts) {
    this.#ports = ports;
    const addresses = (matches: (probe: Probe) => boolean) => [
      ...new Set([...this.#probes.values()].filter(matches).map(({ member }) => member.address)),
    ];
    ports.meters.info.provide('addresses', () => ({
      reachableAddresses: addresses(({ failures }) => failures === 0),
      unreachableAddresses: addresses(({ failures = 0 }) => failures >= FAILURES_MIN),
    }));
  }

  occupantOf(nodeId: NodeId): JudgedNode['occupant'] {
    return this.#probes.get(nodeId)?.occupant ?? null;
  }

  /** Called every second. Results are discarded when a member moves, goes down or comes back. */
  poll(nodes: readonly SeenNode[]): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const before = this.#probes;
    this.#probes = new Map();
    for (const { member, isUp } of nodes) {
      const known = before.get(member.nodeId);
      const isSame = known?.isUp === isUp && known.member.address === member.address;
      const probe = isSame ? known : { member, isUp, dueAtMs: nowMs + (isUp ? 0 : DOWN_FIRST_AFTER_MS) };
      this.#probes.set(member.nodeId, probe);
      if (nowMs >= probe.dueAtMs) void this.#run(probe);
    }
  }

  async #run(probe: Probe): Promise<void> {
    const { clock, process } = this.#ports;
    probe.dueAtMs = Number.POSITIVE_INFINITY;
    if (!probe.isUp) probe.occupant = await this.#occupant(probe.member);
    else if (process.canConnect !== undefined) {
      probe.failures = (await process.canConnect(probe.member.address)) ? 0 : (probe.failures ?? 0) + 1;
    }
    probe.dueAtMs = clock.monotonicMs() + (probe.failures === 0 ? HEALTHY_EVERY_MS : FAILING_EVERY_MS);
  }

  async #occupant(member: Member): Promise<JudgedNode['occupant']> {
    const { host, clock } = this.#ports;
    try {
      const channel = await dial({ host, clock }, peerQueryProtocol, member);
      channel.abort(new Error('the probe is complete'));
      return null;
    } catch (error) {
      // The responder has another peer key. It may still be this member, since wiping a data directory deletes its key.
      if (Object(error).code === 'WRONG_PEER') return 'other-node';
      return isUnsupported(error) ? 'starting' : null;
    }
  }
}
