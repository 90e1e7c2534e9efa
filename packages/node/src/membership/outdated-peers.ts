/**
 * Keeps this node apart from nodes older than 0.11.0, and from those of 0.11.0 whose cluster is below `SERVED_VERSION`.
 * They would serve clients by rules that this release only replays. Later releases name themselves in their handshakes.
 * Any other node is asked as a client would ask it, because every release serves the client protocol.
 */
import type { Clock } from '@holdfast/base';
import { Client, type ClientOptions } from '@holdfast/client';
import { type Environment, environmentOption } from '@holdfast/client/internal';
import {
  encodeArray,
  encodeFailure,
  failureOf,
  invalid,
  OLDEST_RELEASE,
  type Overview,
  type RequestError,
  unsupportedFormat,
} from '@holdfast/protocol';
import { SERVED_VERSION } from '@holdfast/sessions';
import type { Host } from '@holdfast/transport';
import { type ClientPorts, withStream } from '../rpc/client.ts';
import { RpcServer } from '../rpc/server.ts';
import { joinProtocol } from './join-protocol.ts';

const TIMEOUT_MS = 1_000;
const FULL_STOP = 'stop all members, and then start them with this release';

export interface ReleasePorts extends ClientPorts {
  readonly host: Host;
  readonly randomBytes: (size: number) => Uint8Array;
  /** The cluster's root secrets, if it has any. */
  readonly secrets: readonly Uint8Array[];
}

/** `unknown`: the node is down, is starting, or cannot tell its cluster's version. An error is the refusal. */
export async function checkRelease(
  ports: ReleasePorts,
  { address }: { readonly address: string },
): Promise<'supported' | 'unknown' | RequestError> {
  const client = clientOf(ports, address);
  try {
    const { overview } = await client.execute<'overview'>({ type: 'overview' });
    const release =
      overview.nodes.find(({ nodeId }) => nodeId === overview.reporter?.nodeId)?.version ?? OLDEST_RELEASE;
    if (release !== OLDEST_RELEASE) return 'supported';
    const machineVersion =
      versionInFindings(overview) ?? (await client.execute<'redis-status'>({ type: 'redis-status' })).machineVersion;
    if (machineVersion >= SERVED_VERSION) return 'supported';
    return invalid(
      `the node at ${address} runs ${release}, and its cluster is still at state machine version ${machineVersion}`,
      `first finish the switch to version ${SERVED_VERSION}: run ${release} without --hold-upgrade on every member. Or ${FULL_STOP}`,
    );
  } catch (error) {
    return failureOf(error).code === 'UPGRADE_REQUIRED' ? outdatedPeer(address) : 'unknown';
  } finally {
    await client.close();
  }
}

/** Without a quorum, 0.11.0 names its cluster's version only in the findings about a held or waiting upgrade. */
function versionInFindings({ verdict }: Overview): number | undefined {
  const finding = verdict.findings.find(({ code }) => code === 'upgrade-held' || code === 'upgrade-waiting');
  return finding && Number(/state machine version (\d+)/.exec(finding.text)?.[1]);
}

/** Call it before this node changes its directory. A peer that cannot be asked passes. @throws {RequestError} VALIDATION */
export async function refuseOutdatedPeers(
  ports: ReleasePorts,
  peers: readonly { readonly address: string }[],
): Promise<void> {
  const results = await Promise.all(peers.map((peer) => checkRelease(ports, peer)));
  for (const result of results) if (typeof result !== 'string') throw result;
}

export function outdatedPeer(address: string): RequestError {
  return invalid(
    `the node at ${address} runs a release older than ${OLDEST_RELEASE}, which this release cannot run beside`,
    `first upgrade the cluster to ${OLDEST_RELEASE}, one release at a time. Or ${FULL_STOP}`,
  );
}

/** The old joiner prints this refusal, so "this node" means the joiner. */
export function outdatedJoiner(): RequestError {
  return unsupportedFormat(
    'this node is too old to join the cluster: start it with the newest release that the members run',
  );
}

/**
 * A node that lacks the protocols for joining is either starting, or runs 0.1.0 or 0.2.0, whose protocols have other IDs.
 * @throws {RequestError} VALIDATION in the second case
 */
export async function refuseFirstProtocols(ports: ClientPorts, address: string): Promise<void> {
  for (const id of ['/holdfast/peer/1', '/holdfast/found/1']) {
    const isServed = withStream(ports, { id, dialTimeoutMs: TIMEOUT_MS }, { address }, async () => true);
    if (await isServed.catch(() => false)) throw outdatedPeer(address);
  }
}

/** Refuses joiners of 0.1.0 and 0.2.0. They reject the third field of today's refusals. */
export function refuseFirstJoiners(host: Host, clock: Clock): void {
  const refuse = () => encodeArray(['refused', encodeFailure(outdatedJoiner().failure)]);
  const handle = () => Promise.reject(outdatedJoiner());
  new RpcServer({ ...joinProtocol, id: '/holdfast/join/1', refuse }, { host, clock, handle }).start();
}

function clientOf({ host, clock, randomBytes, secrets }: ReleasePorts, address: string): Client {
  const [steadyMs, wallMs] = [() => clock.monotonicMs(), () => clock.wallMs()];
  const environment: Environment = { clock, steadyMs, wallMs, random: () => 0.5, randomBytes, soon: queueMicrotask };
  const token = secrets.length === 0 ? undefined : secrets;
  const options: ClientOptions = { nodes: [address], host, token, timeoutMs: TIMEOUT_MS, leaderWrites: false };
  return new Client({ ...options, [environmentOption]: environment } as ClientOptions);
}
