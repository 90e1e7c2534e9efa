import type { Logger } from '@holdfast/base';
import type { Clock, IncomingSnapshot } from '@holdfast/replica';
import { type KnownMember, type NodeRecord, StorageError } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import { identifyPeer } from '../membership/identify-peer.ts';
import { addressesIn } from '../membership/known-members.ts';
import { qualifiedClusterId } from '../recovery/epoch.ts';
import { sleep } from '../rpc/timeout.ts';
import { fetchSnapshot } from './snapshot-download.ts';

/** How long to look for a member that can send a snapshot. */
const FETCH_TIMEOUT_MS = 30_000;
const FETCH_AGAIN_MS = 500;

interface LostStatePorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly log: Logger;
  /** The `--join` addresses, which are probed for members that have moved. */
  readonly join: readonly string[];
  readonly signal?: AbortSignal | undefined;
}

/**
 * Fetches a snapshot from any other member and passes it to `take`. Members may be starting, lagging or damaged
 * themselves, so they are tried in turn until one sends a complete snapshot.
 * @throws {StorageError} if `take` cannot write; otherwise the last attempt's error
 */
export async function fetchLostState(
  ports: LostStatePorts,
  record: Pick<NodeRecord, 'clusterId' | 'epoch' | 'nodeId' | 'members' | 'addresses'>,
  indexMin: number,
  take: (state: IncomingSnapshot) => Promise<void>,
): Promise<void> {
  const { host, clock, log, signal = new AbortController().signal } = ports;
  const { clusterId, epoch = 0, nodeId, members } = record;
  const options = { host, clock, self: { clusterId, nodeId, epoch }, log };
  let others = members.filter((member) => member.nodeId !== nodeId);
  const untilMs = clock.monotonicMs() + FETCH_TIMEOUT_MS;
  log('warn', 'this node has lost its state; requesting a snapshot from the other members', { members: others.length });
  for (;;) {
    // Give up only after an attempt that began past the deadline. Otherwise one long failed transfer could use up the
    // time before another member is tried.
    const isLastAttempt = clock.monotonicMs() >= untilMs;
    try {
      return await take(await fetchSnapshot(options, others, { indexMin, signal }));
    } catch (error) {
      if (error instanceof StorageError) throw error;
      if (others.length === 0 || signal.aborted || isLastAttempt) throw error;
      others = await locate([...others.slice(1), ...others.slice(0, 1)], ports, record);
      await sleep(clock, FETCH_AGAIN_MS);
    }
  }
}

/** Probes all known addresses, and returns the members with their addresses updated. */
async function locate(
  members: readonly KnownMember[],
  { host, clock, join }: LostStatePorts,
  record: Pick<NodeRecord, 'clusterId' | 'epoch' | 'members' | 'addresses'>,
): Promise<KnownMember[]> {
  const endpoints = new Map<string, string>();
  const clusterId = qualifiedClusterId(record);
  const probe = async (address: string) => {
    const responder = await identifyPeer(address, { host, clock, clusterId });
    if (responder?.clusterId === clusterId) endpoints.set(responder.peerId, address);
  };
  await Promise.all([...new Set([...addressesIn(record), ...join])].map(probe));
  return members.map((member) => ({ ...member, address: endpoints.get(member.peerId) ?? member.address }));
}
