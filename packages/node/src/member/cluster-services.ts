import { parseNodeInfo } from '@holdfast/monitoring';
import { electionTimeoutMs } from '@holdfast/replica';
import { Administration } from '../membership/administration.ts';
import { ConsistencyCheck } from '../membership/consistency-check.ts';
import { joinServer } from '../membership/join-server.ts';
import { MajorityWatch } from '../membership/majority-watch.ts';
import { MemberAdmission } from '../membership/member-admission.ts';
import { qualifiedClusterId } from '../recovery/epoch.ts';
import { ClusterEvents } from '../status/cluster-events.ts';
import { ClusterView } from '../status/cluster-view.ts';
import { NodeDescriptors } from '../status/node-descriptors.ts';
import type { MemberContext } from './context.ts';
import { HistoryCopier } from './history-copier.ts';
import type { PeerNetwork } from './peer-network.ts';

/** Manages the cluster: status, joins, membership changes, quorum monitoring, consistency checks and copies of the history. */
export class ClusterServices {
  readonly clusterEvents: ClusterEvents;
  readonly majority: MajorityWatch;
  readonly joins: ReturnType<typeof joinServer>;
  readonly view: ClusterView;
  readonly descriptors: NodeDescriptors;
  readonly check: ConsistencyCheck;
  readonly administration: Administration;
  readonly #historyCopier: HistoryCopier;

  /** @param drainHere directs clients and load balancers away from this node for `forMs` */
  constructor(
    { parts, replica, log, canLead }: MemberContext,
    network: PeerNetwork,
    drainHere: (forMs: number) => void,
  ) {
    const { identity, host, authenticator } = parts;
    const { clock, randomBytes } = parts.environment;
    const { nodeId: selfNodeId, clusterId } = identity;
    const { directory, queries, isPeerConnected } = network;
    const { raft, commands } = replica;
    const machine = () => replica.machine;
    const common = { clock, log, clusterId, selfNodeId, raft, machine, commands, directory, queries, isPeerConnected };

    const clusterEvents = new ClusterEvents(clock, log);
    this.clusterEvents = clusterEvents;
    this.majority = new MajorityWatch({
      ...common,
      clusterEvents,
      electionTimeoutMs: electionTimeoutMs(parts.settings.tickMs),
      appliedIndex: () => machine().appliedIndex,
      voters: () => machine().conf.voters,
      otherClusterAt: (address) => network.finder.otherClusterAt(address),
    });
    const admission = new MemberAdmission({
      ...common,
      epoch: identity.epoch,
      membership: replica.membership,
      isReachable: (id) => id === selfNodeId || isPeerConnected(id),
    });
    this.joins = joinServer({
      ...common,
      host,
      authenticator,
      audit: parts.requests.audit,
      randomBytes,
      allocate: async (request) => admission.admit(request),
    });
    this.view = new ClusterView({
      ...common,
      self: identity,
      diskState: () => replica.diskState,
      backupStatus: parts.backupStatus,
      descriptors: () => this.descriptors,
    });
    this.descriptors = new NodeDescriptors({
      ...common,
      clusterId: qualifiedClusterId(identity),
      gossip: host.gossip,
      isOtherProcess: (nodeId, bootCounter) => network.connections.isOtherProcess(nodeId, bootCounter),
      own: () => this.view.descriptor(),
    });
    this.check = new ConsistencyCheck({
      ...common,
      waiters: replica.waiters,
      members: () => this.view.members().items,
    });
    this.administration = new Administration({
      replica,
      isReachable: isPeerConnected,
      canLead,
      members: () => this.view.members(),
      clusterEvents,
      queries,
      drainHere,
      isDrained: async (nodeId) => {
        if (nodeId === selfNodeId) return parts.environment.meters.info.current.drained === true;
        return parseNodeInfo((await queries.query(nodeId, { kind: 'facts' })).json).drained === true;
      },
    });
    this.#historyCopier = new HistoryCopier({
      ...common,
      history: () => machine().history,
      peers: () => network.peers(),
    });
    queries.handle('hashes-at', async ({ index }) => ({ shardHashes: await this.check.ownHashesAt(index) }));
    queries.handle('drain', ({ forMs }) => {
      drainHere(forMs);
      return {};
    });
  }

  start(): void {
    this.descriptors.start();
    this.#historyCopier.start();
  }

  /** Call it when this node has committed its first entry. */
  serve(): void {
    this.joins.start();
    this.majority.serve();
    this.descriptors.changed();
  }

  leaderChanged(): void {
    this.descriptors.changed();
    this.majority.leaderChanged();
  }

  close(): void {
    this.descriptors.close();
    this.majority.close();
    this.#historyCopier.close();
  }
}
