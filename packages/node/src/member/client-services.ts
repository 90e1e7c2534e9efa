import { cacheDatabases } from '@holdfast/monitoring';
import type { BackupReportQuery, Overview } from '@holdfast/protocol';
import { electionTimeoutMs } from '@holdfast/replica';
import { ClientHandler } from '../clients/client-handler.ts';
import { qualifiedClusterId } from '../recovery/epoch.ts';
import { EndedSessions } from '../requests/ended-sessions.ts';
import { Failover } from '../requests/failover.ts';
import { Forwarding } from '../requests/forwarding.ts';
import { HistorySince } from '../requests/history-since.ts';
import { readThrough } from '../requests/readiness.ts';
import { RequestRouter } from '../requests/request-router.ts';
import { tokenSourceOf } from '../requests/token-source.ts';
import { ClusterSlowLog } from '../status/cluster-slow-log.ts';
import type { ClusterServices } from './cluster-services.ts';
import type { MemberContext } from './context.ts';
import type { PeerNetwork } from './peer-network.ts';

/** Accepts native protocol clients, and routes requests to the local replica or to another member. */
export class ClientServices {
  readonly native: ClientHandler;
  readonly #forwarding: Forwarding;
  readonly #failover: Failover;

  constructor(context: MemberContext, network: PeerNetwork, cluster: ClusterServices, overview: () => Overview) {
    const { parts, replica, log, notReady } = context;
    const { identity, host, listener, authenticator } = parts;
    const { clock, soon, randomBytes } = parts.environment;
    const { view, check, administration } = cluster;
    const slowLog = new ClusterSlowLog({
      self: identity,
      slowLog: parts.requests.meter.slowLog,
      queries: network.queries,
      nodes: () => view.nodes(),
    });
    const reportBackup = (report: BackupReportQuery) => parts.environment.meters.offsite.record(report, clock.wallMs());
    const historyPorts = { nodeId: identity.nodeId, replica, queries: network.queries, nodes: () => view.nodes() };
    const router = new RequestRouter({
      replica,
      view,
      check,
      administration,
      overview,
      slowLog,
      endedSessions: new EndedSessions(historyPorts),
      historySince: new HistorySince(historyPorts),
      reportBackup,
      cacheDatabases: () => cacheDatabases(parts.environment.meters.info.current),
      notReady,
    });
    const { directory } = network;
    this.#forwarding = new Forwarding({
      host,
      clock,
      logTimeMs: () => replica.clusterClock.nowMs(),
      pauses: parts.requests.pauses,
      directory,
      clusterId: qualifiedClusterId(identity),
      connectedPeers: () => network.connectedPeers(),
      local: router,
      queueScale: parts.environment.memory?.queueScale,
    });
    const hasPeers = (): boolean => directory.size > 1;
    const failover = new Failover({
      clock,
      log,
      local: router,
      remote: this.#forwarding,
      isEnabled: () => notReady() === undefined && hasPeers(),
      probe: (timeoutMs) => readThrough(replica, timeoutMs),
    });
    this.#failover = failover;
    parts.requests.pauses.hasPeers = hasPeers;
    parts.requests.admission.takeForwardedCount = () => replica.takeForwardedCount();
    parts.requests.pauses.onCaughtUp = () => replica.resumeWrites();
    const birthTimeMs = (): number => replica.clusterClock.nowMs();
    parts.requests.attach({ local: router, failover, state: replica.requests, birthTimeMs });
    authenticator.useTokens(tokenSourceOf(context, failover));
    this.native = new ClientHandler({
      host,
      listener,
      clock,
      soon,
      clusterId: identity.clusterId,
      authenticator,
      randomBytes,
      requests: parts.requests,
      log,
      welcome: (clientWallMs) => ({
        name: identity.name,
        logTimeMs: clientCreationTimeMs(context, clientWallMs),
        leader: directory.get(replica.raft.lead)?.address ?? null,
        members: directory.members(),
        extensions: {
          epoch: identity.epoch,
          electionTimeoutMs: electionTimeoutMs(parts.settings.tickMs),
          wallOffsetMs: replica.clusterClock.wallOffsetMs,
        },
      }),
    });
  }

  start(): void {
    this.native.start();
    this.#forwarding.start();
  }

  close(): void {
    this.native.close();
    this.#failover.close();
    this.#forwarding.close();
  }
}

/**
 * The creation time for a native client's ID, on the Raft log's clock. It must be neither too old nor in the future:
 * the cluster would refuse the ID, which a client cannot replace while it retries a write with an unknown outcome.
 *
 * A serving node uses its own clock. A starting node's clock may be ahead, so it uses the client's time if that is
 * earlier, but never a time before the last applied entry.
 */
function clientCreationTimeMs({ replica, isServing }: MemberContext, clientWallMs: number | undefined): number {
  const { clusterClock, machine } = replica;
  const nowMs = clusterClock.nowMs();
  const confirmedMs = clientWallMs === undefined ? 0 : clientWallMs - clusterClock.wallOffsetMs;
  return isServing() ? nowMs : Math.max(machine.logTimeMs, Math.min(nowMs, confirmedMs));
}
