import type { LocalState, Overview } from '@holdfast/protocol';
import { ClientHandler } from '../clients/client-handler.ts';
import { Reception } from '../clients/reception.ts';
import { tokenSourceOf } from '../clients/token-source.ts';
import type { ClusterServices } from './cluster-services.ts';
import type { MemberContext } from './context.ts';
import type { PeerNetwork } from './peer-network.ts';

/** Serves clients: the request path, and the native listener in front of it. */
export class ClientServices {
  readonly native: ClientHandler;

  constructor(context: MemberContext, { directory }: PeerNetwork, cluster: ClusterServices, overview: () => Overview) {
    const { parts, replica, log, notReady } = context;
    const { identity, host, door, authenticator } = parts;
    const { clock, soon, randomBytes } = parts.environment;
    const { view, check, administration } = cluster;
    const reception = new Reception({ replica, view, check, administration, overview, notReady });
    parts.requests.attach(reception, () => clientBirthTimeMs(context), localStateOf(context));
    authenticator.useTokens(tokenSourceOf(context));
    this.native = new ClientHandler({
      host,
      door,
      clock,
      soon,
      clusterId: identity.clusterId,
      authenticator,
      randomBytes,
      requests: parts.requests,
      log,
      welcome: () => ({
        name: identity.name,
        logTimeMs: clientBirthTimeMs(context),
        leader: directory.get(replica.raft.lead)?.address ?? null,
        members: directory.members(),
        extensions: { epoch: identity.epoch },
      }),
    });
  }
}

/**
 * The creation time for a new client id. In an idle cluster, an id created at the last applied time may count as expired
 * already. But a starting node has no better time: its clock may be wrong, and an id from the future is refused.
 */
function clientBirthTimeMs({ replica, isServing }: MemberContext): number {
  return isServing() ? replica.clusterClock.nowMs() : replica.machine.logTimeMs;
}

function localStateOf({ replica: { requests }, notReady }: MemberContext): LocalState {
  return {
    canExecute: () => requests.canExecute(),
    visitIds: (prefix, nowMs, visit) => requests.visitIds(prefix, nowMs, visit),
    causeOf: (id, revision) => requests.causeOf(id, revision),
    committed: () => requests.committed(),
    submitView(query, timeoutMs, target) {
      const failure = notReady();
      if (failure === undefined) requests.submitView(query, timeoutMs, target);
      else target.fail(0, failure);
    },
  };
}
