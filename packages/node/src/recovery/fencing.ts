import { invalid } from '@holdfast/protocol';
import type { KnownMember, NodeRecord } from '@holdfast/storage';
import { createHost } from '@holdfast/transport';
import { resolveAddress } from '../clients/resolve-address.ts';
import { identifyPeer } from '../membership/identify-peer.ts';
import { addressesIn } from '../membership/known-members.ts';
import { systemClock } from '../system-clock.ts';
import { compareEpoch, qualifiedClusterId, superseded } from './epoch.ts';

/**
 * Refuses a recovery while any node of the cluster responds: it may belong to a quorum that is not visible from here,
 * or hold newer data. Nodes excluded by earlier recoveries are ignored. This node's own address is probed too, because
 * the directory may be a copy.
 * @param members further members to probe, besides those in `record`
 * @throws {RequestError} VALIDATION
 */
export async function refuseUnfenced(record: NodeRecord, members: readonly KnownMember[]): Promise<void> {
  const known = new Set([...addressesIn(record), ...members.map(({ address }) => address)]);
  const addresses = new Set((await Promise.all([...known].map(resolveAddress))).flat());
  const host = await createHost({});
  const probe = async (address: string) => {
    const node = await identifyPeer(address, { host, clock: systemClock, clusterId: qualifiedClusterId(record) });
    return { address, relation: node && compareEpoch(node.clusterId, record) };
  };
  const responses = await Promise.all([...addresses].map(probe)).finally(() => host.close());
  const recovered = responses.find(({ relation }) => relation === 'newer');
  if (recovered !== undefined) throw superseded(recovered.address);
  const running = responses.filter(({ relation }) => relation === 'same').map(({ address }) => address);
  if (running.length === 0) return;
  throw invalid(
    `the cluster is still running at ${running.join(', ')}; nothing was changed`,
    'stop every member before recovering. If a majority of the voters still have their data, start them instead of recovering',
  );
}
