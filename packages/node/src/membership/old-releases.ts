/**
 * Keeps this node apart from nodes of 0.1.0 and 0.2.0. They serve only the protocol IDs that end in `/1`, whereas 0.3.0
 * serves those and the current ones.
 */
import type { Clock, Logger } from '@holdfast/base';
import { parseFacts } from '@holdfast/monitoring';
import { encodeArray, encodeFailure, invalid, RequestError } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import { oldestPeerVersion } from '@holdfast/sessions';
import type { NodeRecord } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import { laneProtocol, peerHandshake } from '../raft-transport/peer-handshake.ts';
import { qualifiedClusterId } from '../recovery/epoch.ts';
import { type ClientPorts, isUnsupported, type Target, withStream } from '../rpc/client.ts';
import { peerQueryProtocol, queryMethods } from '../rpc/peer-query.ts';
import { RpcServer } from '../rpc/server.ts';
import { joinProtocol } from './join-protocol.ts';
import type { MemberDirectory } from './member-directory.ts';

const OLD_RELEASE = 'runs release 0.1.0 or 0.2.0, which this release cannot run beside';
const WAYS_TO_UPGRADE =
  'Either upgrade the cluster one release at a time, through 0.3.0, or stop all members and then start them with this release';

/**
 * Asks the other members, for a node whose data an old release may have written. After a full stop none of them objects.
 * @param hasState false for a node that has been admitted, and has not run yet
 * @throws {RequestError} VALIDATION
 */
export async function refuseOldMembers(
  ports: ClientPorts & { readonly host: Host },
  record: NodeRecord,
  hasState = true,
): Promise<void> {
  let cause: string | undefined;
  const others = record.members.filter(({ peerId }) => peerId !== ports.host.peerId);
  const answers = others.map(async (member) => {
    const version = await machineVersionAt(ports, member, qualifiedClusterId(record)).catch(async (error: unknown) => {
      if (isUnsupported(error) && (await isOld(ports, member, 'peer')))
        cause ??= `member ${member.name} (${member.address})`;
      return 0;
    });
    // No old node runs in a cluster that has switched, so that answer ends the wait for members that are down.
    if (version <= oldestPeerVersion) throw new Error('an old member may be running');
  });
  await Promise.any(answers).catch(() => {
    const admitted = `this node was added as a learner, which delays the upgrade: run holdfast remove ${record.name}, and empty its data directory`;
    if (cause !== undefined) throw refusal(cause, hasState ? undefined : admitted);
  });
}

/** For a node without data, whose request was not understood at `address`. @throws {RequestError} VALIDATION */
export async function refuseOldNode(ports: ClientPorts, address: string): Promise<void> {
  const answers = await Promise.all([isOld(ports, { address }, 'peer'), isOld(ports, { address }, 'found')]);
  if (answers.includes(true)) throw refusal(`the node at ${address}`);
}

/** What a node of an old release prints when it tries to join. */
export function oldJoiner(): RequestError {
  const problem = `this node is too old to join: start it with the newest release that the members run. ${WAYS_TO_UPGRADE}`;
  return new RequestError({ code: 'UPGRADE_REQUIRED', problem });
}

/** Answers old nodes that join, and old members that come back. Logs each start of such a member. */
export function refuseOldCallers(
  ports: { readonly host: Host; readonly clock: Clock },
  directory: MemberDirectory,
  log: Logger,
): void {
  new RpcServer(
    // Old releases reject the appended field of a current refusal.
    {
      ...joinProtocol,
      id: '/holdfast/join/1',
      refuse: () => encodeArray(['refused', encodeFailure(oldJoiner().failure)]),
    },
    { ...ports, handle: () => Promise.reject(oldJoiner()) },
  ).start();

  const bootCounters = new Map<NodeId, number>();
  new RpcServer(
    { ...laneProtocol('control'), id: '/holdfast/raft-control/1', callers: 'members' },
    {
      ...ports,
      directory,
      async handle({ bootCounter }, stream, member) {
        stream.send(peerHandshake.response, 'UPGRADE_REQUIRED');
        if (bootCounters.get(member.nodeId) === bootCounter) return;
        bootCounters.set(member.nodeId, bootCounter);
        // 0.3.0 falls back to this ID if this node was still starting at its first dial.
        if (await isOld(ports, member, 'raft-control'))
          log('warn', `refused member ${member.name} (${member.address}): it ${OLD_RELEASE}. ${WAYS_TO_UPGRADE}`);
      },
    },
  ).start();
}

function machineVersionAt(ports: ClientPorts, member: Target, clusterId: string): Promise<number> {
  return withStream(ports, peerQueryProtocol, member, async (stream) => {
    const { json } = await stream.call(queryMethods.facts, { clusterId, query: { kind: 'facts' } });
    return parseFacts(json).machineVersion ?? 0;
  });
}

/** The old ID is dialed first: a node of 0.3.0 may begin to serve both between the two dials. */
async function isOld(
  ports: ClientPorts,
  target: Target,
  protocol: 'peer' | 'found' | 'raft-control',
): Promise<boolean> {
  const { dialTimeoutMs } = peerQueryProtocol;
  /** Undefined if the node was not reached. */
  const serves = (id: string): Promise<boolean | undefined> =>
    withStream(ports, { id, dialTimeoutMs }, target, async () => true).catch((error: unknown) =>
      isUnsupported(error) ? false : undefined,
    );
  return (await serves(`/holdfast/${protocol}/1`)) === true && (await serves(`/holdfast/${protocol}/2`)) === false;
}

function refusal(who: string, effect = 'no data was changed'): RequestError {
  return invalid(`${who} ${OLD_RELEASE}`, `${effect}. ${WAYS_TO_UPGRADE}`);
}
