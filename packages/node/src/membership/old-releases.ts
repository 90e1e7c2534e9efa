/**
 * Refuses to run with nodes older than 0.6.0. Their requests and replies lack fields that are needed to enforce access
 * rules and expiry. An old node is recognized by its lack of the ping protocol, because the state machine version does
 * not distinguish 0.5.0 from 0.6.0.
 */
import type { Clock, Logger } from '@holdfast/base';
import { encodeArray, encodeFailure, invalid, RequestError } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Host } from '@holdfast/transport';
import { laneProtocol, peerHandshake } from '../raft-transport/peer-handshake.ts';
import { type ClientPorts, isUnsupported, type Target, withStream } from '../rpc/client.ts';
import { peerQueryProtocol } from '../rpc/peer-query.ts';
import { RpcServer } from '../rpc/server.ts';
import { pingProtocol } from '../slowness/pings.ts';
import { joinProtocol } from './join-protocol.ts';
import type { Member, MemberDirectory } from './member-directory.ts';

const OLD_RELEASE = 'runs a release older than 0.6.0, which this release cannot run beside';
const WAYS_TO_UPGRADE =
  'Either upgrade the cluster one release at a time, through 0.6.0, or stop all members and then start them with this release';

/**
 * Whether the target lacks the ping protocol, and so predates 0.6.0. Call it only for a target that already serves Raft
 * or peer queries. A starting node enables these and ping together, and would look old until then.
 * @throws {TransportError} if the target was not reached
 */
export async function isOldMember(ports: ClientPorts, target: Target): Promise<boolean> {
  return !(await serves(ports, target, pingProtocol.id, pingProtocol.dialTimeoutMs));
}

export function warnOfOldMember(log: Logger, { name, address }: Member): void {
  log('warn', `refused member ${name} (${address}): it ${OLD_RELEASE}. ${WAYS_TO_UPGRADE}`);
}

/**
 * Call it before this node changes any data. A target that is down or starting passes the check.
 * @throws {RequestError} VALIDATION if the target's release predates 0.6.0
 */
export async function refuseOldNode(ports: ClientPorts, target: Target & { readonly name?: string }): Promise<void> {
  const looksOld = () => isOld(ports, target).catch(() => false);
  // A target that restarts between two probes looks old: its last process served peer queries, and its new one does not
  // serve pings yet. So repeat all probes before refusing it.
  if (!(await looksOld()) || !(await looksOld())) return;
  const who = target.name === undefined ? `the node at ${target.address}` : `member ${target.name} (${target.address})`;
  throw invalid(`${who} ${OLD_RELEASE}`, `no data was changed. ${WAYS_TO_UPGRADE}`);
}

/** The refusal sent to a joiner of an old release. The joiner prints it, so "this node" means the joiner. */
function oldJoiner(): RequestError {
  const problem = `this node is too old to join: start it with the newest release that the members run. ${WAYS_TO_UPGRADE}`;
  return new RequestError({ code: 'UPGRADE_REQUIRED', problem });
}

/** Refuses nodes of 0.1.0 and 0.2.0, whose protocol IDs end in `/1`. Logs a warning once per restart of an old member. */
export function refuseOldCallers(
  ports: { readonly host: Host; readonly clock: Clock },
  directory: MemberDirectory,
  log: Logger,
): void {
  new RpcServer(
    // Encode the refusal by hand, because the current format has a third field, which old releases reject.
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
      handle({ bootCounter }, stream, member) {
        stream.send(peerHandshake.response, 'UPGRADE_REQUIRED');
        if (bootCounters.get(member.nodeId) !== bootCounter) warnOfOldMember(log, member);
        bootCounters.set(member.nodeId, bootCounter);
      },
    },
  ).start();
}

async function isOld(ports: ClientPorts, target: Target): Promise<boolean> {
  if (await serves(ports, target, peerQueryProtocol.id)) return isOldMember(ports, target);
  return (await serves(ports, target, '/holdfast/peer/1')) || serves(ports, target, '/holdfast/found/1');
}

/** @throws {TransportError} if the node was not reached */
function serves(ports: ClientPorts, target: Target, id: string, dialTimeoutMs = peerQueryProtocol.dialTimeoutMs) {
  return withStream(ports, { id, dialTimeoutMs }, target, async () => true).catch((error: unknown) =>
    isUnsupported(error) ? false : Promise.reject(error),
  );
}
