import { invalid, type RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { DataDirectory, NodeRecord } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import { withStream } from '../rpc/client.ts';
import { isMatch, probeProtocol, serveProbe } from '../rpc/probe.ts';
import type { RpcStream } from '../rpc/stream.ts';
import { qualifiedClusterId } from './epoch.ts';

/**
 * Prevents a split cluster after `holdfast recover` was run on two nodes. A recovered node probes the former members,
 * and refuses to start if one of them was recovered too. It begins to answer probes before it sends its own, so if two
 * nodes start at the same time, at least one finds the other.
 *
 * The refusal is persisted. Otherwise a supervisor would restart this node until the other happened to be down.
 * @param join more addresses to probe
 * @throws {RequestError} VALIDATION
 */
export async function refuseRivalRecovery(
  clock: Clock,
  record: NodeRecord,
  join: readonly string[],
  host: Host,
  directory: DataDirectory,
): Promise<void> {
  const { clusterId, recovery, members } = record;
  if (recovery === undefined) return;
  const { fromEpoch, retired } = recovery;
  if (recovery.rival !== undefined) throw refusal(recovery.rival);
  const origin = qualifiedClusterId({ clusterId, epoch: fromEpoch });
  const protocol = probeProtocol('/holdfast/recovered/2');
  serveProbe({ host, clock }, protocol, origin);
  // Skip the check once other nodes have joined: the operator has then chosen this recovered node as the one to keep.
  if (members.length > 1) return;

  const wasMember = ({ channel }: RpcStream): boolean => retired.some(({ peerId }) => peerId === channel.remote.peerId);
  const isRival = (address: string): Promise<boolean> =>
    withStream(
      { host, clock },
      protocol,
      { address },
      async (stream) => wasMember(stream) && isMatch(stream, origin),
    ).catch(() => false);

  const addresses = [...new Set([...retired.map(({ address }) => address), ...join])];
  const results = await Promise.all(addresses.map(isRival));
  const rival = addresses.find((_, i) => results[i]);
  if (rival === undefined) return;
  await directory.writeNode({ ...record, recovery: { ...recovery, rival } });
  throw refusal(rival);
}

function refusal(rival: string): RequestError {
  return invalid(
    `the node at ${rival} was also recovered; starting both would split the cluster`,
    `start this node with an empty data directory and --join ${rival}. ` +
      "To keep this node's data instead, stop the other permanently and run holdfast recover here again",
  );
}
