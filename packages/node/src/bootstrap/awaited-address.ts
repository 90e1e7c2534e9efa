/**
 * Without `--join`, a member that has lost its disk looks like the first node of a new cluster. Only the other members
 * know better, and they keep probing its address. So an empty node listens for them before it bootstraps alone.
 */
import { isLoopback, splitHostPort } from '@holdfast/base';
import { pause } from '@holdfast/client/internal';
import { invalid } from '@holdfast/protocol';
import { LED_PAUSE_MS_MAX } from '../membership/member-finder.ts';
import { peerQueryProtocol } from '../rpc/peer-query.ts';
import type { StartContext } from '../start/context.ts';
import { unlessAborted } from '../start/serving.ts';

/** A member's longest pause between two probes, and the time that they can take. */
const WAIT_MS = LED_PAUSE_MS_MAX + 5_000;

/** Whether an empty node would bootstrap alone, at an address that other hosts can reach. */
export function mayBeAwaited({ platform, config, address }: StartContext, listen: string): boolean {
  const isReachable = ![listen, address].some((each) => isLoopback(splitHostPort(each).host));
  return config.join.length === 0 && isReachable && platform.instruments?.bootstrapsAtOnce !== true;
}

/**
 * Takes over the protocol of the members' queries, so the host must be closed afterwards.
 * @throws {RequestError} VALIDATION if a member of a cluster looks for a node at this address
 */
export async function refuseAwaitedAddress({ platform, config, host, address, listener }: StartContext): Promise<void> {
  const probed = new AbortController();
  host.handle(peerQueryProtocol.id, (channel) => {
    probed.abort();
    void channel.close();
  });
  const alone = `to start a new cluster at once, specify --join ${address} --expect 1`;
  const waiting = `waiting ${WAIT_MS / 1_000} s to see whether an existing cluster has a member at this address`;
  config.log('warn', `${waiting}; ${alone}`);
  listener.explain(waiting);
  // An aborted start must not leave the timer behind.
  await unlessAborted(pause(platform.clock, WAIT_MS, probed.signal), config.signal).catch((error: unknown) => {
    probed.abort();
    throw error;
  });
  if (!probed.signal.aborted) return;
  throw invalid(
    `the data directory is empty, but an existing cluster is looking for its member at ${address}`,
    `to rejoin that cluster, specify --join with another member's address; ${alone}`,
  );
}
