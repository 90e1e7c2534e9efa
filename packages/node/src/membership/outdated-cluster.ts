/** Keeps a node out of a running cluster below the previous release's state machine version. */
import type { Clock } from '@holdfast/base';
import { Client } from '@holdfast/client';
import { type Environment, environmentOption } from '@holdfast/client/internal';
import { parseFacts } from '@holdfast/monitoring';
import { invalid, isRequestError, legacyLimits, RequestError } from '@holdfast/protocol';
import { oldestPeerVersion } from '@holdfast/sessions';
import type { KnownMember, NodeRecord } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import { qualifiedClusterId } from '../recovery/epoch.ts';
import { forwardingProtocol } from '../requests/forwarding-protocol.ts';
import { isUnsupported, type Target, withStream } from '../rpc/client.ts';
import { peerQueryProtocol, queryMethods } from '../rpc/peer-query.ts';
import type { Endpoint } from '../rpc/protocol.ts';
import { sleep } from '../rpc/timeout.ts';
import { joinProtocol } from './join-protocol.ts';

/** A cluster that version 0.2.0 has just bootstrapped switches within this time. The member waits 5 s for the joiner. */
const SWITCH_WITHIN_MS = 2_000;
const POLL_MS = 200;

interface Ports {
  readonly host: Host;
  readonly clock: Clock;
}

/** A member that is down or starting shows nothing. Neither does one of this release, which may be waiting for this node. */
type Evidence = 'upgraded' | 'none' | { readonly cause: string };

/**
 * Asks the other members, for a node whose own data is below that version. After a full stop none of them objects.
 * @param hasState false for a node that has been admitted, and has not run yet
 * @throws {RequestError} VALIDATION
 */
export async function refuseOutdatedCluster(ports: Ports, record: NodeRecord, hasState = true): Promise<void> {
  let cause: string | undefined;
  const others = record.members.filter(({ peerId }) => peerId !== ports.host.peerId);
  const answers = others.map(async (member) => {
    const evidence = await evidenceFrom(ports, member, qualifiedClusterId(record)).catch(() => 'none');
    if (typeof evidence === 'object') cause ??= evidence.cause;
    // The first member that shows an upgraded cluster ends the wait for those that are down.
    if (evidence !== 'upgraded') throw evidence;
  });
  await Promise.any(answers).catch(() => {
    const admitted = `this node was added as a learner, which delays the upgrade: run holdfast remove ${record.name}, and empty its data directory`;
    if (cause !== undefined) throw outdated(cause, hasState ? undefined : admitted);
  });
}

/**
 * For a member that has accepted a join under the legacy protocol ID. Version 0.1.0 sends the same join messages as 0.2.0,
 * but does not forward requests.
 * @throws {RequestError} VALIDATION for version 0.1.0; NOT_READY for this release, which would take the joiner for 0.2.0
 */
export async function requirePreviousRelease(ports: Ports, target: Target): Promise<void> {
  if (!(await isOlderRelease(ports, target)))
    throw new RequestError({ code: 'NOT_READY', problem: `the node at ${target.address} is starting` });
  if ((await serves(ports, forwardingProtocol, target)) === false)
    throw outdated(`the node at ${target.address} runs version 0.1.0`);
}

/**
 * Asks before the join, so that no learner stays behind. Only members may ask for the version, but a client sees its limits.
 * Without an answer the join goes on, and `refuseOutdatedCluster` decides.
 * @param address of a member of version 0.2.0 that has proved that it knows `secret`
 * @throws {RequestError} VALIDATION
 */
export async function refuseJoiningOutdated(
  { host, clock, randomBytes }: Ports & Pick<Environment, 'randomBytes'>,
  address: string,
  secret: Uint8Array | undefined,
): Promise<void> {
  const steadyMs = (): number => clock.monotonicMs();
  const wallMs = (): number => clock.wallMs();
  const environment: Environment = { clock, steadyMs, wallMs, random: () => 0, randomBytes, soon: queueMicrotask };
  const options = { nodes: [address], host, ...(secret && { token: secret }), [environmentOption]: environment };
  const client = new Client(options);
  const query = { type: 'meta', id: 'x'.repeat(legacyLimits.idBytesMax + 1), stale: true } as const;
  const hasLegacyLimits = (): Promise<boolean> =>
    client.execute(query, { timeoutMs: SWITCH_WITHIN_MS }).then(
      () => false,
      (error: unknown) => isRequestError(error) && error.code === 'TOO_LARGE',
    );
  try {
    for (const untilMs = steadyMs() + SWITCH_WITHIN_MS; await hasLegacyLimits(); await sleep(clock, POLL_MS)) {
      if (steadyMs() < untilMs) continue;
      throw outdated(`the node at ${address} runs a cluster below state machine version ${oldestPeerVersion}`);
    }
  } finally {
    await client.close();
  }
}

function evidenceFrom(ports: Ports, member: KnownMember, clusterId: string): Promise<Evidence> {
  const who = `member ${member.name} (${member.address})`;
  return withStream(ports, peerQueryProtocol, member, async (stream) => {
    try {
      const { json } = await stream.call(queryMethods.facts, { clusterId, query: { kind: 'facts' } });
      const { machineVersion = 0 } = parseFacts(json);
      if (machineVersion >= oldestPeerVersion) return 'upgraded';
      // A node accepts joins only once it has replayed its log.
      if ((await serves(ports, joinProtocol, member)) !== true || !(await isOlderRelease(ports, member))) return 'none';
      return { cause: `${who} runs a cluster at state machine version ${machineVersion}` };
    } catch (error) {
      // Only version 0.1.0 lacks this query.
      return isRequestError(error) && error.code === 'VALIDATION' ? { cause: `${who} runs version 0.1.0` } : 'none';
    }
  });
}

/** For a node that accepts joins. A legacy stream proves nothing: the node may have started between the two dials. */
async function isOlderRelease(ports: Ports, target: Target): Promise<boolean> {
  const { legacyId: _, ...current } = joinProtocol;
  return (await serves(ports, current, target)) === false;
}

/** Undefined if the node was not reached. */
function serves(ports: Ports, endpoint: Endpoint, target: Target): Promise<boolean | undefined> {
  const patient = { ...endpoint, dialTimeoutMs: peerQueryProtocol.dialTimeoutMs };
  return withStream(ports, patient, target, async () => true).catch((error: unknown) =>
    isUnsupported(error) ? false : undefined,
  );
}

function outdated(cause: string, effect = 'no data was changed'): RequestError {
  return invalid(
    `${cause}, which this release cannot run beside`,
    `${effect}. Either upgrade every member to 0.2.0 first, without --hold-upgrade, or stop all members and ` +
      'then start them with this release',
  );
}
